package redis

import (
	"bytes"
	"math"
	"strconv"
)

// These functions do what the scripts of session libraries do; script.go finds them.

// holds reports whether a lock has the given token. The error is that of GET.
func holds(v *value, token []byte) (bool, error) {
	return v.kind == typeString && bytes.Equal(v.text, token), v.must(typeString)
}

// expireIn is EXPIRE or PEXPIRE in a script, on a key that exists.
func expireIn(v *value, form timeForm, text []byte, command string) error {
	deadline, err := form.deadline(text, math.MinInt64, v.now, command)
	if err == nil {
		v.expire(deadline, expiryRelative)
	}
	return err
}

func releaseLock(r *request, v *value, args [][]byte) error {
	held, err := holds(v, args[0])
	if r.reply.bool(held); held {
		v.remove()
	}
	return err
}

func prolongLock(r *request, v *value, args [][]byte) error {
	held, err := holds(v, args[0])
	if r.reply.bool(held); !held {
		return err
	}
	return expireIn(v, inMillis, args[1], "pexpire")
}

// extendLock adds to the TTL of a lock, or replaces it if the third argument is not 0.
func extendLock(r *request, v *value, args [][]byte) error {
	held, err := holds(v, args[0])
	if r.reply.bool(held && v.deadline != 0); !held || v.deadline == 0 {
		return err
	}
	millis := args[1]
	if string(args[2]) == "0" {
		sum, err := addTo(millis, true, v.timeToLive(1), errNotInt)
		if err != nil {
			return err
		}
		millis = strconv.AppendInt(nil, sum, 10)
	}
	return expireIn(v, inMillis, millis, "pexpire")
}

func lifeOfLock(r *request, v *value, args [][]byte) error {
	held, err := holds(v, args[0])
	if held {
		r.reply.int(v.timeToLive(1))
	} else {
		r.reply.int(-3)
	}
	return err
}

// obtainLock takes a lock, or takes it again if the value there begins with the same token. The second argument is the length of the token.
func obtainLock(r *request, v *value, args [][]byte) error {
	deadline, err := inMillis.deadline(args[2], 1, v.now, "set")
	if err != nil {
		return err
	}
	if v.exists() {
		size, ok := parseInt(args[1])
		if !ok || size < 0 {
			return errNotInt
		}
		token := func(text []byte) []byte { return text[:min(size, int64(len(text)))] }
		if v.kind != typeString || !bytes.Equal(token(v.text), token(args[0])) {
			r.reply.null()
			return v.must(typeString)
		}
	}
	v.setString(args[0])
	v.expire(deadline, expiryRelative)
	r.reply.ok()
	return nil
}

// setHashWithExpiry sets the fields absexp, sldexp and data, and the TTL in seconds; -1 keeps it.
func setHashWithExpiry(r *request, v *value, args [][]byte) error {
	if err := v.must(typeHash); err != nil {
		return err
	}
	deadline, err := inSeconds.deadline(args[2], math.MinInt64, v.now, "expire")
	if err != nil {
		return err
	}
	v.setField("absexp", args[0])
	v.setField("sldexp", args[1])
	v.setField("data", args[3])
	if string(args[2]) != "-1" {
		v.expire(deadline, expiryRelative)
	}
	r.reply.int(1)
	return nil
}
