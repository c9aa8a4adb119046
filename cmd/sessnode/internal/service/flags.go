package service

import (
	"encoding/json"
	"flag"
	"io"
	"log/slog"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/internal/text/exactjson"
	"github.com/sessnode/sessnode/internal/text/redact"
)

// ConfigFlag is the flag for the settings file. The file itself cannot set it.
const ConfigFlag = "config"

// DefineConfig registers -config.
func DefineConfig(flags *flag.FlagSet) {
	flags.String(ConfigFlag, "", "`FILE` with settings in TOML, under the names of these flags")
}

// LogFlags are the flags for the log of a service.
type LogFlags struct {
	format string
	level  slog.Level
}

// Define registers the flags.
func (l *LogFlags) Define(flags *flag.FlagSet) {
	flagvalue.DefineChoice(flags, &l.format, "log", "text", "`format` of the log on standard error: text or json", "text", "json")
	flags.Var((*flagvalue.LogLevel)(&l.level), "log-level", "`level` of the log: debug, info, warn or error")
}

// Check validates -log.
func (l *LogFlags) Check() error {
	if l.format != "text" && l.format != "json" {
		return exit.Usagef("-log %q: choose text or json", l.format)
	}
	return nil
}

// Logger returns a logger that writes to w.
func (l *LogFlags) Logger(w io.Writer) *slog.Logger {
	if l.format == "json" {
		return slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: l.level, ReplaceAttr: forJSON}))
	}
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: l.level, ReplaceAttr: withoutSecrets}))
}

// withoutSecrets hides the passwords and keys that a text or an error may quote.
func withoutSecrets(_ []string, a slog.Attr) slog.Attr {
	if _, isError := a.Value.Any().(error); isError || a.Value.Kind() == slog.KindString {
		a.Value = slog.StringValue(redact.Secrets(a.Value.String()))
	}
	return a
}

// forJSON is withoutSecrets, and also keeps the bytes of a text that is not UTF-8. The message is always a string.
func forJSON(groups []string, a slog.Attr) slog.Attr {
	a = withoutSecrets(groups, a)
	if a.Value.Kind() == slog.KindString && a.Key != slog.MessageKey {
		text, _ := exactjson.Marshal(a.Value.String()) // it cannot fail for a string
		a.Value = slog.AnyValue(json.RawMessage(text))
	}
	return a
}

// LogIgnoredSettings logs the warnings about overridden lines of the settings file. The status omits them, because they may be intended.
func LogIgnoredSettings(log *slog.Logger, warnings []string) {
	for _, text := range warnings {
		log.Warn("a line of the settings file is ignored", "warning", text)
	}
}
