package metrics

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sessnode/sessnode/node"
)

// Nodes and proxies both have these metrics.
var (
	droppedLinesDesc = describe("log_dropped_lines_total", "Log lines that were dropped, because the log was blocked or could not be written.")
	expiringDesc     = describe("expiring_certificates", "Certificate files that have expired or expire soon; the log names them.")
	expiryDesc       = describe("certificate_expiry_timestamp_seconds", "Time when the first certificate that is needed from a file expires.", "file")
)

func describeHost(to chan<- *prometheus.Desc) {
	to <- droppedLinesDesc
	to <- expiringDesc
	to <- expiryDesc
}

func collectHost(droppedLines uint64, certificates []node.CertificateStatus, to chan<- prometheus.Metric) {
	expiring := 0.0
	for _, c := range certificates {
		expiring += one(c.Warning != "")
		to <- prometheus.MustNewConstMetric(expiryDesc, prometheus.GaugeValue, unixSeconds(c.NotAfter), strings.ToValidUTF8(c.File, "?"))
	}
	to <- prometheus.MustNewConstMetric(expiringDesc, prometheus.GaugeValue, expiring)
	to <- prometheus.MustNewConstMetric(droppedLinesDesc, prometheus.CounterValue, float64(droppedLines))
}
