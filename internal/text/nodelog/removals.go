package nodelog

import (
	"regexp"
	"strconv"
)

// removal matches a promotion or an eviction. A line about a single slot has its number instead of a count.
var removal = regexp.MustCompile(`msg="(?:slot promoted|backup evicted)" .*?(?:slots=(\d+) .*?)?peer="?([\w-]+)`)

// Removals returns from how many slots a node has removed each other member, by promoting itself or by evicting a backup. It reads names
// that consist of letters, digits and hyphens.
func Removals(log string) map[string]int {
	slots := map[string]int{}
	for _, match := range removal.FindAllStringSubmatch(log, -1) {
		count, _ := strconv.Atoi(match[1]) // A line without a count gives zero.
		slots[match[2]] += max(count, 1)
	}
	return slots
}
