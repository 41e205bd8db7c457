package main

import (
	"strings"
	"sync/atomic"

	"github.com/lni/vfs"
)

var isCreating atomic.Bool

// quickFiles leaves out the syncs that create a group, in the first start. No row measures that.
type quickFiles struct{ vfs.FS }

type quickFile struct{ vfs.File }

func (f quickFile) Sync() error {
	if isCreating.Load() {
		return nil
	}
	return f.File.Sync()
}

func quick(name string, file vfs.File, err error) (vfs.File, error) {
	if err == nil && (strings.Contains(name, "/bootstrap") || strings.Contains(name, "/snapshot-")) {
		file = quickFile{file}
	}
	return file, err
}

func (q quickFiles) Create(name string) (vfs.File, error) {
	file, err := q.FS.Create(name)
	return quick(name, file, err)
}

func (q quickFiles) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	file, err := q.FS.Open(name, options...)
	return quick(name, file, err)
}

func (q quickFiles) OpenDir(name string) (vfs.File, error) {
	file, err := q.FS.OpenDir(name)
	return quick(name, file, err)
}
