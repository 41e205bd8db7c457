package main

import (
	"encoding/binary"
	"io"

	sm "github.com/lni/dragonboat/v4/statemachine"
)

// counter is the state machine of Counter.java.
type counter struct{ commands uint64 }

func (c *counter) Update(sm.Entry) (sm.Result, error) {
	c.commands++
	return sm.Result{Value: c.commands}, nil
}

func (c *counter) Lookup(any) (any, error) { return c.commands, nil }

func (c *counter) SaveSnapshot(out io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	return binary.Write(out, binary.BigEndian, c.commands)
}

func (c *counter) RecoverFromSnapshot(in io.Reader, _ []sm.SnapshotFile, _ <-chan struct{}) error {
	return binary.Read(in, binary.BigEndian, &c.commands)
}

func (c *counter) Close() error { return nil }
