//go:build tools

// Package tools keeps the controllers of k3s in go.mod.
package tools

import (
	_ "github.com/k3s-io/helm-controller"
	_ "github.com/rancher/local-path-provisioner"
)
