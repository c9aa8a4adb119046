package rules

import "testing"

func TestFewKeysAreExaminedEachSecond(t *testing.T) {
	var u unprotected
	admitted := 0
	for i := range int64(3000) {
		if u.admits(100 + i/1000) {
			admitted++
		}
	}
	if admitted != 3*examinedPerSecond {
		t.Errorf("%d keys were examined in three seconds", admitted)
	}
}
