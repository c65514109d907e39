// Package conformance runs the upstream conformance suite of the MCS API as it is.
package conformance

import (
	"testing"

	mcs "sigs.k8s.io/mcs-api/conformance"
)

func TestMCS(t *testing.T) {
	mcs.TestConformance(t)
}
