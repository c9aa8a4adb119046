package main

import (
	"go/types"
	"slices"

	"golang.org/x/exp/apidiff"
)

// typeName identifies a named type.
type typeName struct{ path, name string }

// movedTypes finds the exported types that have become aliases of types in internal packages. It maps each internal type to its
// released names.
func movedTypes(was, is map[string]*types.Package) map[typeName][]typeName {
	moved := map[typeName][]typeName{}
	for _, path := range sorted(was) {
		if is[path] == nil || !isImportable(path, was[path]) {
			continue
		}
		for _, name := range was[path].Scope().Names() {
			before, _ := was[path].Scope().Lookup(name).(*types.TypeName)
			now, _ := is[path].Scope().Lookup(name).(*types.TypeName)
			if before == nil || now == nil || !before.Exported() || before.IsAlias() {
				continue
			}
			target, ok := types.Unalias(now.Type()).(*types.Named)
			if !ok {
				continue
			}
			if p := target.Obj().Pkg(); p != nil && !isImportable(p.Path(), p) {
				key := typeName{p.Path(), target.Obj().Name()}
				moved[key] = append(moved[key], typeName{path, name})
			}
		}
	}
	addMovedPackages(moved, was, is)
	return moved
}

// addMovedPackages maps the other types of each internal package that has moved to another directory to their former names. Programs
// cannot name those types, so their path is no part of the API.
func addMovedPackages(moved map[typeName][]typeName, was, is map[string]*types.Package) {
	for _, from := range sorted(was) {
		if is[from] != nil || isImportable(from, was[from]) {
			continue
		}
		for _, to := range sorted(is) {
			if was[to] != nil || isImportable(to, is[to]) || is[to].Name() != was[from].Name() {
				continue
			}
			for _, name := range is[to].Scope().Names() {
				if key := (typeName{to, name}); moved[key] == nil {
					moved[key] = []typeName{{from, name}}
				}
			}
		}
	}
}

// changes compares two versions of a package. apidiff reports a type from another package as changed, without looking inside, so
// the moved types get their released names during the comparison. Their fields and methods are then compared as usual.
func changes(was, is *types.Package, moved map[typeName][]typeName) []apidiff.Change {
	for _, p := range dependencies(is) {
		for target, released := range moved {
			object, ok := p.Scope().Lookup(target.name).(*types.TypeName)
			if !ok || p.Path() != target.path {
				continue
			}
			owner, name := types.NewPackage(released[0].path, ""), released[0].name
			if i := slices.IndexFunc(released, func(r typeName) bool { return r.path == is.Path() }); i >= 0 {
				owner, name = is, released[i].name
			}
			original := *object
			defer func() { *object = original }()
			*object = *types.NewTypeName(object.Pos(), owner, name, object.Type())
		}
	}
	return apidiff.Changes(was, is).Changes
}

// dependencies returns a package and all that it imports, directly or not.
func dependencies(root *types.Package) []*types.Package {
	all := []*types.Package{root}
	for i := 0; i < len(all); i++ {
		for _, p := range all[i].Imports() {
			if !slices.Contains(all, p) {
				all = append(all, p)
			}
		}
	}
	return all
}
