"""Rewrites a function so that joins.py can run each of its simple conditionals separately.

A conditional is simple if it only computes, assigns and returns values. It becomes a *block*:

    if y[j] < 0:                    def __block__():
        dy[j] = loss = 0                nonlocal loss
                                        if y[j] < 0:
                                            __joiner__.watch(dy)[j] = loss = 0
                                    __joiner__.run(__block__)

This needs the function's source, which is used only if it compiles to the function's code.
"""

import __future__

import ast
import functools
import linecache
import warnings
from collections.abc import Iterator
from types import CodeType
from typing import Any

Rewriters = tuple[Any, ...]  # subclasses of ast.NodeTransformer

JOINER = "__joiner__"
_SIMPLE = (
    *(ast.If, ast.IfExp, ast.Assign, ast.AugAssign, ast.Pass, ast.Name, ast.Constant, ast.Tuple),
    *(ast.Subscript, ast.Slice, ast.BoolOp, ast.BinOp, ast.UnaryOp, ast.Compare, ast.Return),
    *(ast.expr_context, ast.boolop, ast.operator, ast.unaryop, ast.cmpop),
)
_PURE = ("abs", "min", "max", "float", "len", "pow", "sum", "np", "numpy", "math")


def _has_no_hidden_effect(node: ast.AST) -> bool:
    if isinstance(node, ast.Call):
        return ast.unparse(node.func).partition(".")[0] in _PURE
    if isinstance(node, ast.Attribute):
        return isinstance(node.ctx, ast.Load)
    if isinstance(node, ast.If):  # successive conditionals within it need blocks of their own
        return all(sum(type(x) is ast.If for x in part) < 2 for part in (node.body, node.orelse))
    return isinstance(node, _SIMPLE)


def _is_simple(node: ast.AST) -> bool:
    return all(map(_has_no_hidden_effect, ast.walk(node)))


def _contains(node: ast.AST, kind: type) -> bool:
    return any(isinstance(x, kind) for x in ast.walk(node))


def _parse_at(text: str, place: ast.AST) -> Any:
    """Statements that have the position of another node, for messages."""
    module = ast.parse(text)
    for node in ast.walk(module):
        ast.copy_location(node, place)
    return module.body


def _call_joiner(method: str, *arguments: ast.expr) -> Any:
    call = _parse_at(f"{JOINER}.{method}()", arguments[0])[0].value
    call.args = list(arguments)
    return call


def _make_block(statements: list[ast.stmt], returns: bool) -> Any:
    names = set()
    for node in [x for statement in statements for x in ast.walk(statement)]:
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
        elif isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Store):
            if not ast.unparse(node.value).startswith(JOINER):  # as it is in an inner block
                node.value = _call_joiner("watch", node.value)
        elif isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name):
            target = _parse_at(node.target.id, node)[0].value
            node.value = _call_joiner("check_update", target, node.value)
    lines = [f"if False: {name} = None" for name in sorted(names)]  # they remain local variables
    lines += ["def __block__():", "  pass", *(f"  nonlocal {name}" for name in sorted(names))]
    lines += [f"{'return ' if returns else ''}{JOINER}.run(__block__)"]
    result = _parse_at("\n".join(lines), statements[0])
    result[-2].body += statements
    return result


class _ContinueToReturn(ast.NodeTransformer):
    def visit_Continue(self, node: ast.Continue) -> Any:
        return ast.copy_location(ast.Return(None), node)


class Rewriter(ast.NodeTransformer):
    def visit_If(self, node: ast.If) -> Any:
        if _is_simple(node) and not _contains(node, ast.Return):
            return _make_block([node], returns=False)
        return self.generic_visit(node)

    def visit_IfExp(self, node: ast.IfExp) -> Any:
        if not _is_simple(node):
            return self.generic_visit(node)
        block = _parse_at("lambda: 0", node)[0].value
        block.body = node
        return _call_joiner("run", block)

    def visit_FunctionDef(self, node: ast.FunctionDef) -> Any:
        """From the first conditional return on, the rest of a function is one block."""
        exits = [
            k for k, x in enumerate(node.body) if type(x) is ast.If and _contains(x, ast.Return)
        ]
        rest = node.body[exits[0] :] if exits else []
        has_only_exits = sum(type(x) is ast.If for x in rest) == len(exits)
        if not (rest and has_only_exits and all(map(_is_simple, rest))):
            return self.generic_visit(node)
        del node.body[exits[0] :]
        self.generic_visit(node)
        node.body += _make_block(rest, returns=True)
        return node

    def visit_For(self, node: ast.For) -> Any:
        """From the first `continue` on, the rest of a loop's body is one block.

        The blocks within it remain, in case its own paths cannot be joined.
        """
        exits = [k for k, x in enumerate(node.body) if _contains(x, ast.Continue)]
        rest = ast.Module(node.body[exits[0] :] if exits else [], [])
        parts = [x for x in ast.walk(rest) if not isinstance(x, ast.Module | ast.Continue)]
        if not exits or _contains(rest, ast.Return) or not all(map(_has_no_hidden_effect, parts)):
            return self.generic_visit(node)
        del node.body[exits[0] :]
        self.generic_visit(node)
        node.body += _make_block(_ContinueToReturn().visit(self.visit(rest)).body, returns=False)
        return node

    def visit_ClassDef(self, node: ast.ClassDef) -> Any:
        return node  # a block could not see the variables of its body


def _list_codes(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _list_codes(constant)


def _compile(statements: list[ast.stmt], code: CodeType) -> list[CodeType]:
    """The functions within these statements that have the name, line and arguments of `code`."""

    def identify(x: CodeType) -> Any:
        return x.co_qualname, x.co_firstlineno, x.co_varnames[: x.co_argcount], x.co_freevars

    flags = code.co_flags & __future__.annotations.compiler_flag
    module = compile(ast.Module(statements, []), code.co_filename, "exec", flags, dont_inherit=True)
    return [x for x in _list_codes(module) if identify(x) == identify(code)]


def _find_first_line(node: Any) -> int:
    return int(min(x.lineno for x in (node, *getattr(node, "decorator_list", ()))))


def _rewrite_line(node: ast.AST, line: int, rewriters: Rewriters) -> None:
    """Rewrites all functions that begin on a line, which may have several lambdas."""
    if isinstance(node, ast.FunctionDef | ast.Lambda) and _find_first_line(node) == line:
        for rewriter in rewriters:
            rewriter().visit(node)
    else:
        for child in ast.iter_child_nodes(node):
            _rewrite_line(child, line, rewriters)


def _rewrite_source(code: CodeType, rewriters: Rewriters) -> CodeType | None:
    module, line = ast.parse("".join(linecache.getlines(code.co_filename))), code.co_firstlineno
    own = [x for x in module.body if _find_first_line(x) <= line <= (x.end_lineno or 0)]
    # A notebook compiles each statement alone, which may give other instructions.
    for statements in own, module.body:
        if code in (originals := _compile(statements, code)):
            _rewrite_line(ast.Module(own, []), line, rewriters)
            rewritten = _compile(own, code)
            return rewritten[originals.index(code)] if len(rewritten) == len(originals) else None
    return None


@functools.lru_cache(maxsize=256)
def rewrite(code: CodeType, rewriters: Rewriters) -> CodeType:
    """The rewritten code, or the same code if its source is missing or unsuitable."""
    try:
        with warnings.catch_warnings(action="ignore"):  # those of the compiler have been shown
            return _rewrite_source(code, rewriters) or code
    except SyntaxError, ValueError, RecursionError:  # for example, a block assigns to a global
        return code
