package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// The driver knows most options of psql. It sends the others to the server, which refuses the connection, and it ignores their environment
// variables. This file makes them work, or refuses them. They are listed in the PostgreSQL manual, under "Parameter Key Words" of libpq.

// option is an option of libpq that the driver lacks.
type option struct {
	variable string
	apply    func(s *settings, value string) error
}

// settings is what options apply to.
type settings struct {
	*pgx.ConnConfig
	dialer net.Dialer
}

var options = map[string]option{
	"hostaddr":                 {"PGHOSTADDR", setHostAddresses},
	"ssl_min_protocol_version": {"PGSSLMINPROTOCOLVERSION", tlsVersion(func(c *tls.Config, v uint16) { c.MinVersion = v })},
	"ssl_max_protocol_version": {"PGSSLMAXPROTOCOLVERSION", tlsVersion(func(c *tls.Config, v uint16) { c.MaxVersion = v })},

	"keepalives":          {"", keepAlive(func(k *net.KeepAliveConfig, n int) { k.Enable = n != 0 })},
	"keepalives_idle":     {"", keepAlive(func(k *net.KeepAliveConfig, n int) { k.Idle = time.Duration(n) * time.Second })},
	"keepalives_interval": {"", keepAlive(func(k *net.KeepAliveConfig, n int) { k.Interval = time.Duration(n) * time.Second })},
	"keepalives_count":    {"", keepAlive(func(k *net.KeepAliveConfig, n int) { k.Count = n })},
	"tcp_user_timeout": {"", func(s *settings, value string) error {
		millis, err := strconv.Atoi(value)
		s.dialer.Control = withUserTimeout(millis)
		return err
	}},
	"fallback_application_name": {"", func(s *settings, name string) error {
		s.RuntimeParams["application_name"] = cmp.Or(s.RuntimeParams["application_name"], name)
		return nil
	}},

	"gssencmode":         {"PGGSSENCMODE", only("disable", "prefer")},
	"gssdelegation":      {"PGGSSDELEGATION", only("0")},
	"gsslib":             {"", only()},
	"load_balance_hosts": {"PGLOADBALANCEHOSTS", only("disable")},
	"replication":        {"", only("0", "false", "off", "no")},
	"requirepeer":        {"PGREQUIREPEER", only()},
	"requiressl":         {"PGREQUIRESSL", only("0")},
	"sslcompression":     {"", only("0", "1")}, // No current server compresses.
	"sslcrl":             {"PGSSLCRL", only()},
	"sslcrldir":          {"PGSSLCRLDIR", only()},
	"sslkeylogfile":      {"", only()},
	"oauth_issuer":       {"", only()},
}

// check returns an error if no connection can ever be made with a URL's options. Only the server knows its settings, so it is asked if
// there are any. A server that does not answer is no reason to refuse them.
func check(url string) error {
	config, err := parse(url)
	if err != nil || len(config.RuntimeParams) == 2 { // parse sets two.
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	conn, err := connect(ctx, url, nil)
	switch sqlState(err) {
	case "42704", "42601", "22023", "55P02": // A setting is unknown, malformed, invalid or fixed.
	case "08P01": // PgBouncer gives all its errors this code.
		if !strings.Contains(err.Error(), "startup parameter") {
			return nil
		}
	default:
		if err == nil {
			_ = conn.Close(ctx) // Nothing was written.
		}
		return nil
	}
	return fmt.Errorf("the server refuses an option of the URL or of PGOPTIONS: %w", inOneLine(err))
}

func parse(url string) (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, connectTimeout)
	s := &settings{config, net.Dialer{KeepAlive: -1, KeepAliveConfig: net.KeepAliveConfig{Enable: true}}}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		o := options[name]
		value, isGiven := config.RuntimeParams[name]
		delete(config.RuntimeParams, name)
		if !isGiven {
			name, value = o.variable, os.Getenv(o.variable)
		}
		if value == "" {
			continue
		}
		if err := o.apply(s, value); err != nil {
			return nil, fmt.Errorf("%s=%s: %w", name, value, err)
		}
	}
	config.DialFunc = s.dialer.DialContext
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "sessnode")
	config.RuntimeParams["client_encoding"] = "UTF8"
	config.DefaultQueryExecMode = pgx.QueryExecModeExec // connection poolers may not support prepared statements
	return config, nil
}

// attemptsOf returns the hosts in the order in which they are tried. A host is there twice if it is tried with and without TLS.
func attemptsOf(c *pgx.ConnConfig) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
}

// only accepts the values of an unsupported option that ask for nothing.
func only(harmless ...string) func(*settings, string) error {
	return func(_ *settings, value string) error {
		if slices.Contains(harmless, value) {
			return nil
		}
		return errors.New("sessnode does not support this option of psql: remove it")
	}
}

func keepAlive(set func(*net.KeepAliveConfig, int)) func(*settings, string) error {
	return func(s *settings, value string) error {
		n, err := strconv.Atoi(value)
		if err != nil {
			return errors.New("write a whole number")
		}
		set(&s.dialer.KeepAliveConfig, n)
		return nil
	}
}

func tlsVersion(set func(*tls.Config, uint16)) func(*settings, string) error {
	return func(s *settings, value string) error {
		i := slices.Index([]string{"tlsv1", "tlsv1.1", "tlsv1.2", "tlsv1.3"}, strings.ToLower(value))
		if i < 0 {
			return errors.New("write TLSv1.2 or TLSv1.3")
		}
		for _, a := range attemptsOf(s.ConnConfig) {
			if a.TLSConfig != nil {
				set(a.TLSConfig, tls.VersionTLS10+uint16(i))
			}
		}
		return nil
	}
}

// setHostAddresses replaces the lookup of each host's name by an address.
func setHostAddresses(s *settings, list string) error {
	hosts := slices.CompactFunc(attemptsOf(s.ConnConfig), func(a, b *pgconn.FallbackConfig) bool { return a.Host == b.Host && a.Port == b.Port })
	addresses, byName := strings.Split(list, ","), map[string][]string{}
	for i, host := range hosts {
		if network, _ := pgconn.NetworkAddress(host.Host, host.Port); network == "unix" || len(addresses) != len(hosts) {
			return errors.New("name one host in the URL for each address")
		}
		if _, err := netip.ParseAddr(addresses[i]); err != nil {
			return err
		}
		byName[host.Host] = append(byName[host.Host], addresses[i])
	}
	s.LookupFunc = func(_ context.Context, name string) ([]string, error) { return byName[name], nil }
	return nil
}
