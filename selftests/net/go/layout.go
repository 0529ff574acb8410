// SPDX-License-Identifier: GPL-2.0

// Layout prints a C file that compiles only if each declaration of a Go file agrees with
// <linux/group.h>. The layouts are those that Go's compiler chooses on the given architecture.
//
//	layout FILE GOARCH
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"regexp"
	"strings"
)

// nameInC turns GroupViewID into group_view_id.
func nameInC(name string) string {
	return strings.ToLower(regexp.MustCompile(`([a-z])([A-Z])`).ReplaceAllString(name, "${1}_$2"))
}

func assert(format string, arguments ...any) {
	condition := fmt.Sprintf(format, arguments...)
	fmt.Printf("_Static_assert(%s, %q);\n", condition, condition)
}

func assertLayout(name string, structure *types.Struct, sizes types.Sizes) {
	fields := make([]*types.Var, structure.NumFields())
	for i := range fields {
		fields[i] = structure.Field(i)
	}

	assert("sizeof(struct %s) == %d", name, sizes.Sizeof(structure))
	for i, offset := range sizes.Offsetsof(fields) {
		field := nameInC(fields[i].Name())
		value := fmt.Sprintf("((struct %s *)0)->%s", name, field)
		assert("__builtin_offsetof(struct %s, %s) == %d", name, field, offset)
		assert("sizeof(%s) == %d", value, sizes.Sizeof(fields[i].Type()))

		if number, ok := fields[i].Type().(*types.Basic); ok {
			assert("((__typeof__(%s))-1 > 0) == %t", value, number.Info()&types.IsUnsigned != 0)
		}
	}
}

func main() {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, os.Args[1], nil, 0)
	if err != nil {
		log.Fatal(err)
	}
	config := types.Config{Sizes: types.SizesFor("gc", os.Args[2])}
	declarations, err := config.Check("abi", files, []*ast.File{file}, nil)
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println("#include <stdbool.h>\n#include <linux/group.h>")
	for _, name := range declarations.Scope().Names() {
		object := declarations.Scope().Lookup(name)
		if constant, ok := object.(*types.Const); ok {
			assert("%s == %v", name, constant.Val())
		} else {
			assertLayout(nameInC(name), object.Type().Underlying().(*types.Struct), config.Sizes)
		}
	}
}
