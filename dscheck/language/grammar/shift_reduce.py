"""A table-driven LALR(1) parser (Aho, Lam, Sethi and Ullman, Compilers, section 4.7).

Lark generates the tables and diagnoses errors, but it is too slow to load on every run. With a cached Lark parser
instead of this module, `dscheck check specs/peterson.dsc --check two --workers 1` used 1.4 times the CPU time
(median of 15 runs, Python 3.11).
"""

from dscheck.language.grammar.indentation import DEDENT, INDENT, NEWLINE, Indenter
from dscheck.language.grammar.tables import END, Rule, Tables
from dscheck.language.grammar.tokens import ParseError, tokens
from dscheck.language.grammar.trees import EMPTY, Node, Token, Tree

_LAYOUT = frozenset({NEWLINE, INDENT, DEDENT})


def read(tables: Tables, indenter: Indenter, text: str, start: int, end: int) -> Tree:
    """Parse the declaration in `text[start:end]`.

    Raises:
        ParseError: The text does not match the grammar.
        DedentError: The indentation is inconsistent.
        DepthError: Blocks are nested too deeply.
    """
    stack = _Stack(tables)
    for token in indenter.process(tokens(text, start, end, tables.terminals, stack)):
        stack.feed(token.type)
        stack.shift(token)
    stack.feed(END)
    tree = stack.nodes[0]
    assert isinstance(tree, Tree)
    return tree


class _Stack:
    """The parser stack: states, nodes, and the source range that each node covers.

    The range can be wider than the node's own span. For `(a)` it includes the parentheses.
    """

    def __init__(self, tables: Tables) -> None:
        self.tables = tables
        self.states = [tables.start]
        self.nodes: list[Node] = []
        self.starts: list[int] = []
        self.ends: list[int] = []

    def accepted(self) -> dict[str, int]:
        """Return the terminals that are valid next, with their actions."""
        return self.tables.actions[self.states[-1]]

    def accepted_after(self, terminal: str) -> dict[str, int]:
        """Return the terminals that would be valid after shifting `terminal`."""
        actions = self.tables.actions
        states = self.states
        while (action := actions[states[-1]].get(terminal)) is not None and action < 0:
            rule = self.tables.rules[~action]
            states = states[: len(states) - rule.size]
            states.append(actions[states[-1]][rule.origin])
        # LALR merges the lookaheads of different contexts, so a terminal can prove invalid after the reductions.
        return {} if action is None else actions[action]

    def feed(self, terminal: str) -> None:
        """Reduce until `terminal` can be shifted or, at the end of input, until one tree remains.

        Raises:
            ParseError: `terminal` is not valid here.
        """
        actions = self.tables.actions
        rules = self.tables.rules
        states = self.states
        while True:
            action = actions[states[-1]].get(terminal)
            if action is None:
                raise ParseError
            if action >= 0:
                return
            rule = rules[~action]
            if rule.is_unit:
                place = (states[-2], states[-1], terminal)
                states[-1] = self.tables.passed.get(place) or self._passed(*place)
            else:
                self._reduce(rule)
                states.append(actions[states[-1]][rule.origin])
            if terminal == END and states[-1] == self.tables.end:
                return

    def _passed(self, below: int, state: int, terminal: str) -> int:
        """Compute and cache the state after a chain of unit reductions, such as from an atom to an expression."""
        actions = self.tables.actions
        rules = self.tables.rules
        first = state
        while (action := actions[state].get(terminal, 0)) < 0 and rules[~action].is_unit:
            state = actions[below][rules[~action].origin]
            if terminal == END and state == self.tables.end:
                break
        self.tables.passed[below, first, terminal] = state
        return state

    def shift(self, token: Token) -> None:
        """Push `token`. Call `feed` first."""
        self.states.append(self.accepted()[token.type])
        self.nodes.append(token)
        # Layout tokens do not contribute to spans.
        self.starts.append(EMPTY if token.type in _LAYOUT else token.start_pos)
        self.ends.append(EMPTY if token.type in _LAYOUT else token.end_pos)

    def _reduce(self, rule: Rule) -> None:
        """Replace the top nodes of the stack with the node that `rule` builds."""
        first = len(self.nodes) - rule.size
        start = next((offset for offset in self.starts[first:] if offset != EMPTY), EMPTY)
        end = max(self.ends[first:], default=EMPTY)
        children = _children(rule, self.nodes[first:])
        node: Node = (
            children[0] if rule.inline_single_child and len(children) == 1 else Tree(rule.name, children, start, end)
        )
        del self.states[first + 1 :], self.nodes[first:], self.starts[first:], self.ends[first:]
        self.nodes.append(node)
        self.starts.append(start)
        self.ends.append(end)


def _children(rule: Rule, nodes: list[Node]) -> list[Node]:
    """Select the children of the new tree from the reduced `nodes`."""
    children: list[Node] = []
    for position, inlined, absent in rule.kept:
        if absent:
            children.extend([None] * absent)
        node = nodes[position]
        if not inlined:
            children.append(node)
            continue
        assert isinstance(node, Tree)
        if children:
            children.extend(node.children)
        else:
            children = node.children  # reuse a left-recursive list; copying it would be quadratic
    children.extend([None] * rule.absent_at_end)
    return children
