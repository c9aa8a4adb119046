package lua

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	glua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/ast"
)

// rewriter replaces operations in a syntax tree by calls of the functions in operators.go. It also avoids the forms that
// gopher-lua compiles wrongly. It panics with a message if the script passes a limit.
type rewriter struct {
	// sha starts the string constants that stand for operators until link. A script cannot contain its own hash.
	sha       string
	constants map[string]bool // constants holds the constants of the current function.
	depth     int
	functions int
	work      int
}

// enter counts a node. The compiler searches a function's constants, the enclosing scopes and the operands linearly for each.
func (r *rewriter) enter() {
	r.depth++
	r.work += r.depth + len(r.constants)
	if r.depth > syntaxDepthMax {
		panic(fmt.Sprintf("the script exceeds the limit of %d syntax levels", syntaxDepthMax))
	}
	if r.work > compileWorkMax {
		panic("the script exceeds the limit on complexity; pass data in ARGV")
	}
}

func (r *rewriter) leave() { r.depth-- }

func (r *rewriter) block(stmts []ast.Stmt) []ast.Stmt {
	var out []ast.Stmt
	for _, s := range stmts {
		// The compiler treats this form as "local function", whose name is visible in its body.
		if local, ok := s.(*ast.LocalAssignStmt); ok && len(local.Names) == 1 && len(local.Exprs) == 1 {
			if f, ok := local.Exprs[0].(*ast.FunctionExpr); ok {
				out = append(out, at(s, &ast.LocalAssignStmt{Names: local.Names}))
				s = at(s, &ast.AssignStmt{Lhs: []ast.Expr{variable(s, local.Names[0])}, Rhs: []ast.Expr{f}})
			}
		}
		out = append(out, r.stmt(s))
	}
	return out
}

func (r *rewriter) stmt(stmt ast.Stmt) ast.Stmt {
	r.enter()
	defer r.leave()
	switch s := stmt.(type) {
	case *ast.AssignStmt:
		return r.assignment(s, s.Lhs, s.Rhs)
	case *ast.FuncDefStmt:
		target := s.Name.Func
		if target == nil {
			target = at(s, &ast.AttrGetExpr{Object: s.Name.Receiver, Key: at(s, &ast.StringExpr{Value: s.Name.Method})})
			s.Func.ParList.Names = slices.Insert(s.Func.ParList.Names, 0, "self")
		}
		return r.assignment(s, []ast.Expr{target}, []ast.Expr{s.Func})
	case *ast.LocalAssignStmt:
		r.exprs(s.Exprs)
	case *ast.FuncCallStmt:
		s.Expr = r.unusedCall(s.Expr)
	case *ast.DoBlockStmt:
		s.Stmts = r.block(s.Stmts)
	case *ast.IfStmt:
		s.Condition, s.Then, s.Else = r.expr(s.Condition), r.block(s.Then), r.block(s.Else)
	case *ast.WhileStmt, *ast.RepeatStmt, *ast.NumberForStmt, *ast.GenericForStmt:
		return r.loop(s)
	case *ast.ReturnStmt:
		r.exprs(s.Exprs)
	case *ast.BreakStmt:
	default:
		panic(fmt.Sprintf("line %d: Lua 5.1 has no goto", stmt.Line()))
	}
	return stmt
}

func (r *rewriter) loop(stmt ast.Stmt) ast.Stmt {
	functions := r.functions
	// The compiler sends a backward jump astray if its target is a jump, so each loop starts with something else.
	start := []ast.Stmt{at(stmt, &ast.LocalAssignStmt{Names: []string{"(start)"}})}
	switch s := stmt.(type) {
	case *ast.WhileStmt:
		exit := at(s, &ast.IfStmt{Condition: r.expr(s.Condition), Else: []ast.Stmt{at(s, &ast.BreakStmt{})}})
		s.Condition, s.Stmts = at(s, &ast.TrueExpr{}), append(append(start, exit), r.block(s.Stmts)...)
	case *ast.RepeatStmt:
		s.Condition, s.Stmts = r.expr(s.Condition), append(start, r.block(s.Stmts)...)
	case *ast.NumberForStmt:
		s.Init, s.Limit, s.Step = r.bound(s.Init, "initial value"), r.bound(s.Limit, "limit"), r.bound(s.Step, "step")
		s.Stmts = r.block(s.Stmts)
	case *ast.GenericForStmt:
		// The compiler fills the loop's three hidden variables properly only from a single call.
		r.exprs(s.Exprs)
		s.Exprs, s.Stmts = []ast.Expr{r.call(s, "values", s.Exprs...)}, append(start, r.block(s.Stmts)...)
		s.Exprs[0].(*ast.FuncCallExpr).AdjustRet = false
	}
	if r.functions == functions {
		return stmt
	}
	// A break may leave closures pointing at dead variables. The end of a block with a captured variable closes them all.
	capture := &ast.FunctionExpr{ParList: &ast.ParList{}, Stmts: []ast.Stmt{
		at(stmt, &ast.ReturnStmt{Exprs: []ast.Expr{variable(stmt, "(captured)")}}),
	}}
	return at(stmt, &ast.DoBlockStmt{Stmts: []ast.Stmt{
		at(stmt, &ast.LocalAssignStmt{Names: []string{"(captured)"}}),
		r.assignment(stmt, []ast.Expr{variable(stmt, "(captured)")}, []ast.Expr{at(stmt, capture)}),
		stmt,
	}})
}

// assignment evaluates all operands into new variables before it assigns. The compiler would write to a local variable
// while later operands still need it, as in "a, b = b, a".
func (r *rewriter) assignment(pos ast.PositionHolder, targets, values []ast.Expr) ast.Stmt {
	r.exprs(values)
	store := func(object, key, v ast.Expr) ast.Stmt {
		return at(pos, &ast.FuncCallStmt{Expr: r.call(pos, "set", object, key, v)})
	}
	if field, ok := targets[0].(*ast.AttrGetExpr); ok && len(targets) == 1 && len(values) == 1 {
		return store(r.expr(field.Object), r.expr(field.Key), single(values[0]))
	}
	var before, after []ast.Stmt
	var names []string
	for i, target := range targets {
		object, key, name := fmt.Sprint("(object ", i, ")"), fmt.Sprint("(key ", i, ")"), fmt.Sprint("(value ", i, ")")
		names = append(names, name)
		if field, ok := target.(*ast.AttrGetExpr); ok {
			operands := []ast.Expr{r.expr(field.Object), single(r.expr(field.Key))}
			before = append(before, at(pos, &ast.LocalAssignStmt{Names: []string{object, key}, Exprs: operands}))
			after = append(after, store(variable(pos, object), variable(pos, key), variable(pos, name)))
		} else {
			after = append(after, at(pos, &ast.AssignStmt{Lhs: []ast.Expr{r.expr(target)}, Rhs: []ast.Expr{variable(pos, name)}}))
		}
	}
	before = append(before, at(pos, &ast.LocalAssignStmt{Names: names, Exprs: values}))
	slices.Reverse(after) // as Lua does
	return at(pos, &ast.DoBlockStmt{Stmts: append(before, after...)})
}

// bound converts an operand of a numeric loop, which may be a string.
func (r *rewriter) bound(e ast.Expr, role string) ast.Expr {
	switch e.(type) {
	case nil:
		return nil
	case *ast.NumberExpr:
		return r.expr(e)
	}
	return r.call(e, "bound", r.expr(e), at(e, &ast.StringExpr{Value: role}))
}

// unusedCall rewrites a call whose results are dropped. If the function is a field named "call", it may be redis.call.
func (r *rewriter) unusedCall(expr ast.Expr) ast.Expr {
	if call, ok := expr.(*ast.FuncCallExpr); ok {
		if field, ok := call.Func.(*ast.AttrGetExpr); ok {
			if name, ok := field.Key.(*ast.StringExpr); ok && name.Value == "call" {
				call.Func = r.call(call, "unused", field)
			}
		}
	}
	return r.expr(expr)
}

func (r *rewriter) exprs(list []ast.Expr) {
	for i, e := range list {
		list[i] = r.expr(e)
	}
}

func (r *rewriter) expr(expr ast.Expr) ast.Expr {
	r.enter()
	defer r.leave()
	switch e := expr.(type) {
	case *ast.StringExpr:
		r.constants[e.Value] = true
	case *ast.IdentExpr:
		r.constants[e.Value] = true
	case *ast.NumberExpr:
		n, ok := parseNumber(e.Value) // the compiler would read 0010 as octal
		if !ok {
			panic(fmt.Sprintf("line %d: malformed number near '%.100s'", e.Line(), e.Value))
		}
		e.Value = strconv.FormatFloat(n, 'g', -1, 64)
		r.constants[e.Value] = true
	case *ast.AttrGetExpr:
		e.Object, e.Key = r.expr(e.Object), r.expr(e.Key)
		if !isNearConstant(e.Key) {
			return r.call(e, "get", e.Object, single(e.Key))
		}
	case *ast.TableExpr:
		return r.table(e)
	case *ast.FuncCallExpr:
		if e.Func != nil {
			e.Func = r.expr(e.Func)
		} else {
			e.Receiver, r.constants[e.Method] = r.expr(e.Receiver), true
		}
		r.exprs(e.Args)
	case *ast.StringConcatOpExpr:
		var operands []ast.Expr
		for link, ok := e, true; ok; link, ok = expr.(*ast.StringConcatOpExpr) {
			operands, expr = append(operands, r.expr(link.Lhs)), link.Rhs
		}
		return r.call(e, "concat", append(operands, single(r.expr(expr)))...)
	case *ast.LogicalOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
	case *ast.RelationalOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
	case *ast.ArithmeticOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
		r.constants[fmt.Sprintf("%p", e)] = true // it may be folded into a new constant
	case *ast.UnaryMinusOpExpr:
		e.Expr = r.expr(e.Expr)
	case *ast.UnaryNotOpExpr:
		e.Expr = r.expr(e.Expr)
	case *ast.UnaryLenOpExpr:
		return r.call(e, "length", single(r.expr(e.Expr)))
	case *ast.FunctionExpr:
		r.functions++
		if r.functions > functionsMax {
			panic(fmt.Sprintf("the script exceeds the limit of %d functions", functionsMax))
		}
		outer := r.constants
		r.constants = map[string]bool{}
		e.Stmts = r.block(e.Stmts)
		r.constants = outer
		return r.call(e, "closure", e)
	}
	return expr
}

// table leaves the positional items and constant keys to gopher-lua, and passes the other keys through the operator "key".
func (r *rewriter) table(e *ast.TableExpr) ast.Expr {
	if len(e.Fields) == 0 {
		return r.call(e, "empty")
	}
	if len(e.Fields) >= farIndex {
		panic(fmt.Sprintf("line %d: the table constructor exceeds the limit of %d items", e.Line(), farIndex-1))
	}
	// The compiler misplaces what follows a multiple of 50 items. So keyed fields come first, and the values of a final call
	// go to the operator.
	var keyed, items []*ast.Field
	var tail []ast.Expr
	for i, f := range e.Fields {
		f.Value = r.expr(f.Value)
		switch {
		case f.Key != nil:
			f.Key, f.Value = r.expr(f.Key), single(f.Value)
			if _, ok := f.Key.(*ast.StringExpr); !ok {
				f.Key = r.call(e, "key", single(f.Key))
			}
			keyed = append(keyed, f)
		case i == len(e.Fields)-1 && isMultiple(f.Value):
			tail = append(tail, f.Value)
		default:
			f.Value, items = single(f.Value), append(items, f)
		}
	}
	count := func(fields []*ast.Field) ast.Expr { return at(e, &ast.NumberExpr{Value: strconv.Itoa(len(fields))}) }
	operands := append([]ast.Expr{e, count(keyed), count(items)}, tail...)
	switch {
	case len(keyed) == 0: // a table made without keys would get room for 32 with its first
		none := &ast.Field{Key: at(e, &ast.StringExpr{}), Value: at(e, &ast.NilExpr{})}
		e.Fields = slices.Insert(items, 0, none)
	case len(items) >= glua.FieldsPerFlush:
		e.Fields = append(keyed, items...)
	default:
		e.Fields = e.Fields[:len(e.Fields)-len(tail)]
	}
	return r.call(e, "table", operands...)
}

func isMultiple(expr ast.Expr) bool {
	switch e := expr.(type) {
	case *ast.FuncCallExpr:
		return !e.AdjustRet
	case *ast.Comma3Expr:
		return !e.AdjustRet
	}
	return false
}

// isNearConstant reports whether a key is one that gopher-lua can look up by itself.
func isNearConstant(key ast.Expr) bool {
	switch k := key.(type) {
	case *ast.StringExpr:
		return true
	case *ast.NumberExpr:
		n, _ := parseNumber(k.Value)
		return n < farIndex
	}
	return false
}

// call returns a call of an operator, with one result.
func (r *rewriter) call(pos ast.PositionHolder, operator string, args ...ast.Expr) ast.Expr {
	return at(pos, &ast.FuncCallExpr{Func: at(pos, &ast.StringExpr{Value: r.sha + operator}), Args: args, AdjustRet: true})
}

// link puts the operators in place of their names, and frees the compiler's spare capacity.
func (r *rewriter) link(p *glua.FunctionProto) {
	if len(p.DbgUpvalues) > math.MaxUint8 {
		panic(fmt.Sprintf("line %d: the function exceeds the limit of %d upvalues", p.LineDefined, math.MaxUint8))
	}
	for i, c := range p.Constants {
		if text, ok := c.(str); ok {
			if name, ok := strings.CutPrefix(string(text), r.sha); ok {
				p.Constants[i] = operators[name]
			}
		}
	}
	p.IsVarArg &^= glua.VarArgNeedsArg // Lua 5.0's table "arg", which each call would allocate unmetered
	p.Code, p.DbgSourcePositions, p.DbgCalls = slices.Clone(p.Code), slices.Clone(p.DbgSourcePositions), slices.Clone(p.DbgCalls)
	for _, inner := range p.FunctionPrototypes {
		r.link(inner)
	}
}

// single cuts an expression to one value, as parentheses do.
func single(expr ast.Expr) ast.Expr {
	switch e := expr.(type) {
	case *ast.FuncCallExpr:
		e.AdjustRet = true
	case *ast.Comma3Expr:
		e.AdjustRet = true
	}
	return expr
}

func variable(pos ast.PositionHolder, name string) ast.Expr {
	return at(pos, &ast.IdentExpr{Value: name})
}

// at gives a new node the line of pos.
func at[T ast.PositionHolder](pos ast.PositionHolder, node T) T {
	node.SetLine(pos.Line())
	node.SetLastLine(pos.Line())
	return node
}
