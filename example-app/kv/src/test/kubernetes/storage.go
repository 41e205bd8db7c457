// Package kubernetes makes the package whose tests are run a dependency of this module.
package kubernetes

import _ "k8s.io/apiserver/pkg/storage/etcd3"
