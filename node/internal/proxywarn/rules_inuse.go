package proxywarn

import (
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/redis/rulereport"
)

// settingsInUseMax keeps an answer within one message. Further settings are left out, and the status already warns of a second one.
const settingsInUseMax = 8

// InUse returns the node's settings, and those of an application's proxies that differ from them.
func (r *Rules) InUse(app string, own Own, now time.Time) rulereport.InUse {
	all := rulereport.InUse{Settings: own.Settings}
	for _, p := range slices.Concat(r.current(now)...) {
		isKnown := p.Settings == own.Settings || slices.Contains(all.OfProxies, p.Settings)
		if !isKnown && p.serves(app) && len(all.OfProxies) < settingsInUseMax {
			all.OfProxies = append(all.OfProxies, p.Settings)
		}
	}
	return all
}

func (p *proxy) serves(app string) bool {
	return p.App == app || slices.ContainsFunc(p.Applications, func(a rulereport.Application) bool { return a.Name == app })
}
