package main

import (
	_ "embed"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sessnode/sessnode/internal/harness/resp"
)

var (
	//go:embed conversation.txt
	storageConversation string
	//go:embed conversation-events.txt
	eventsConversation string
	//go:embed conversation-users.txt
	usersConversation string
	//go:embed conversation-sites.txt
	sitesConversation string
)

// converse sends a conversation over one connection in a version of the protocol, 2 or 3, and records the replies. Each version
// has databases of its own. password is for the user default.
func converse(all facts, conversation, addr string, protocol int, password string, scripts map[string]string) error {
	c, err := dialRedis(addr)
	if err != nil {
		return err
	}
	defer c.Close()
	inAnHour := time.Now().Add(time.Hour)
	values := map[string]string{
		"<protocol>": strconv.Itoa(protocol), "<password>": password, "<empty>": "", "<binary>": "\x00\xff\r\n",
		"<database>": strconv.Itoa(2 * (protocol - 2)), "<other-database>": strconv.Itoa(2*(protocol-2) + 1),
		"<in-an-hour>": strconv.FormatInt(inAnHour.Unix(), 10), "<in-an-hour-ms>": strconv.FormatInt(inAnHour.UnixMilli(), 10),
	}
	for name, text := range scripts {
		values["<"+name+">"], values["<"+name+"-sha>"] = text, scriptHash(text)
	}
	seen := map[string]int{}
	for line := range strings.Lines(conversation) {
		command, viewName, _ := strings.Cut(strings.TrimSpace(line), " | ")
		if command == "" || strings.HasPrefix(command, "#") {
			continue
		}
		words := strings.Fields(command)
		for i, w := range words {
			if value, ok := values[w]; ok {
				words[i] = value
			} else if strings.HasPrefix(w, "<") {
				return fmt.Errorf("%s in a conversation has no value", w)
			}
		}
		asked := fmt.Sprintf("RESP%d %s", protocol, command)
		seen[command]++
		if seen[command] > 1 {
			asked += fmt.Sprintf(" (time %d)", seen[command])
		}
		if all[asked], err = c.view(viewName, words); err != nil {
			return fmt.Errorf("%s: %w", asked, err)
		}
	}
	return nil
}

// view sends a command and returns the part of its reply that must stay the same. conversation.txt describes the views.
func (c *redisConn) view(view string, words []string) (string, error) {
	name, fields, _ := strings.Cut(view, " ")
	if name == "scan" {
		keys, err := c.scan(words[2:]...)
		slices.Sort(keys)
		return fmt.Sprint(slices.Compact(keys)), err
	}
	r, err := c.currentReply(words)
	if err != nil {
		return "", err
	}
	if r.Kind == '-' { // clients tell errors apart by their first word
		code, _, _ := strings.Cut(r.String(), " ")
		return code, nil
	}
	switch name {
	case "":
		return r.String(), nil
	case "type":
		return string(r.Kind), nil
	case "sorted":
		return string(r.Kind) + sortedGroups(r.Items, 1), nil
	case "pairs":
		return string(r.Kind) + sortedGroups(r.Items, 2), nil
	case "seconds":
		return roundedHours(r, time.Second), nil
	case "milliseconds":
		return roundedHours(r, time.Millisecond), nil
	case "fields":
		return pickedFields(r, fields), nil
	case "first":
		if len(r.Items) == 0 {
			return r.String(), nil
		}
		return fmt.Sprint(pickedFields(r.Items[0], fields), " of ", len(r.Items)), nil
	case "has":
		return fmt.Sprint(slices.DeleteFunc(strings.Fields(fields), func(f string) bool { return !strings.Contains(r.Text, f) })), nil
	}
	return "", fmt.Errorf("conversations have no view %q", name)
}

// currentReply sends a command. It repeats an INFO that says that its count of keys is an old one, as it can be on a busy machine.
func (c *redisConn) currentReply(words []string) (r resp.Reply, err error) {
	stale := await(func() error {
		r, err = c.Do(words...)
		if err == nil && strings.Contains(r.Text, "sessnode_keyspace_age_ms:") {
			return errors.New("the server has not counted its keys again")
		}
		return nil
	})
	return r, errors.Join(err, stale)
}

// pickedFields prints the entries of a map whose names are among the words of a text.
func pickedFields(r resp.Reply, names string) string {
	var picked []resp.Reply
	for pair := range slices.Chunk(r.Items, 2) {
		if slices.Contains(strings.Fields(names), pair[0].Text) {
			picked = append(picked, pair...)
		}
	}
	return string(r.Kind) + sortedGroups(picked, 2)
}

// sortedGroups prints a list in groups of so many elements, whose order does not count.
func sortedGroups(list []resp.Reply, size int) string {
	var groups []string
	for group := range slices.Chunk(list, size) {
		groups = append(groups, fmt.Sprint(group))
	}
	slices.Sort(groups)
	return fmt.Sprint(groups)
}

// roundedHours prints a time to live to a quarter of an hour, which is longer than the conversation takes.
func roundedHours(r resp.Reply, unit time.Duration) string {
	n, err := strconv.ParseInt(r.Text, 10, 64)
	if err != nil || n < 0 {
		return r.String()
	}
	return fmt.Sprintf("%c%g h", r.Kind, math.Round(4*(time.Duration(n)*unit).Hours())/4)
}
