package main

import (
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var started = time.Now()

// stamp writes into the value when its record was due.
func stamp(value []byte, due time.Time) []byte {
	binary.LittleEndian.PutUint64(value, uint64(due.Sub(started)))
	return value
}

// Meter collects the acknowledgements and the latencies of all clients.
type Meter struct {
	acknowledged atomic.Int64
	taken        int64
	lock         sync.Mutex
	latencies    []time.Duration
}

func (meter *Meter) produced(_ *kgo.Record, err error) {
	check("producing", err)
	meter.acknowledged.Add(1)
}

func (meter *Meter) consumed(fetches kgo.Fetches) {
	arrival := time.Since(started)
	meter.lock.Lock()
	defer meter.lock.Unlock()
	for record := range fetches.RecordsAll() {
		meter.latencies = append(meter.latencies, arrival-time.Duration(binary.LittleEndian.Uint64(record.Value)))
	}
}

// take returns the figures since its last call. The argument counts all records so far.
func (meter *Meter) take(acknowledged int64) map[string]float64 {
	records := acknowledged - meter.taken
	meter.taken += records
	meter.lock.Lock()
	latencies := meter.latencies
	meter.latencies = nil
	meter.lock.Unlock()

	figures := map[string]float64{"records": float64(records)}
	slices.Sort(latencies)
	if last := len(latencies) - 1; last >= 0 {
		for name, percent := range map[string]int{"p50_ms": 50, "p99_ms": 99, "max_ms": 100} {
			figures[name] = latencies[last*percent/100].Seconds() * 1000
		}
	}
	return figures
}
