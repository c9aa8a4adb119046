package redis

// listTemplates are the commands on lists. The first three create a key.
var listTemplates = []string{
	"LPUSH <key> <fields>", "RPUSH <key> <fields>", "RPUSH <key> <field> <field> <value> <field> <field>",
	"LPOP <key>", "RPOP <key> <how-many>", "LRANGE <key> 0 -1", "LPOP <key> <how-many>", "RPOP <key>", "LRANGE <key> <index> <index>",
	"LPUSHX <key> <fields>", "RPUSHX <key> <fields>", "LLEN <key>", "LINDEX <key> <index>", "LSET <key> <index> <field>",
	"LTRIM <key> <index> <index>", "LREM <key> <index> <field>", "LINSERT <key> <side> <field> <field>", "LINSERT <key> <side> <field> <value>",
	"LPOS <key> <field> <lpos-options>", "LPOS <key> <field> <lpos-options>", "LMOVE <key> <key> <end> <end>", "RPOPLPUSH <key> <key>",
	"LMPOP 2 <key> <key> <end>", "LMPOP 1 <key> <end> COUNT <how-many>", "LMPOP <rank> <key> <end>",
}

func init() {
	dataTemplates = append(dataTemplates, listTemplates[:6]...)
	samples["<side>"] = []string{"BEFORE", "AFTER", "before", "after", "x"}
	samples["<end>"] = []string{"LEFT", "RIGHT", "left", "right", "LEFT", "RIGHT", "x"}
	samples["<rank>"] = []string{"1", "2", "3", "-1", "-2", "0", "x", "100"}
	optionLists["<lpos-options>"] = []string{"RANK <rank>", "RANK <rank>", "COUNT 0", "COUNT <how-many>", "MAXLEN <how-many>"}
}
