protocol EqualWeightKeys
# Each goal is reachable only if the choice of its action does not fail.

record Box(inside: map[0..1, 0..2])

def pair(key) = {0: 1, key: 2}
def same(w) = w

process P:
    var k: 0..1 = 0
    var m: map[0..1, 0..2] = {}
    var done: 0..30 = 0

    action draw_bound when done == 0:
        let w = {0: 1, 0: 2}
        choose x in w by chance:
            done = 1

    action draw_distinct when done == 0:
        let w = {0: 1, 1: 2}
        choose x in w by chance:
            done = 2

    action draw_changed when done == 0:
        let w = {0: 1, k: 2}
        k = 1
        choose x in w by chance:
            done = 3

    action draw_changed_distinct when done == 0:
        let w = {1: 1, k: 2}
        k = 1
        choose x in w by chance:
            done = 4

    action draw_function when done == 0:
        choose x in pair(k) by chance:
            done = 5

    action draw_function_distinct when done == 0:
        choose x in pair(k + 1) by chance:
            done = 6

    action draw_argument when done == 0:
        choose x in same({0: 1, k: 2}) by chance:
            done = 7

    action draw_branch_taken when done == 0:
        choose x in ({0: 1, 0: 2} if k == 0 else {0: 1}) by chance:
            done = 8

    action draw_branch_not_taken when done == 0:
        choose x in ({0: 1, 0: 2} if k == 1 else {0: 1}) by chance:
            done = 9

    action draw_lookup when done == 0:
        let t = {0: {0: 1, 0: 2}}
        choose x in t[0] by chance:
            done = 10

    action draw_loop when done == 0:
        for w in [{0: 1, k: 2}]:
            choose x in w by chance:
                done = 11

    action draw_chosen when done == 0:
        choose w in {{0: 1, k: 2}}:
            choose x in w by chance:
                done = 12

    action draw_comprehension when done == 0:
        let w = {i / 2: 1 for i in 0..1}
        choose x in w by chance:
            done = 13

    action draw_nested when done == 0:
        let t = [{i: 1, k: 2} for i in 0..1]
        choose x in t[1] by chance:
            done = 14

    action draw_plus_left when done == 0:
        choose x in {0: 1, 0: 2} + {1: 1} by chance:
            done = 15

    action draw_plus_right when done == 0:
        choose x in {1: 1} + {0: 1, 0: 2} by chance:
            done = 16

    action draw_plus_left_name when done == 0:
        let v = {1: 1}
        choose x in {0: 1, 0: 2} + v by chance:
            done = 17

    action draw_plus_right_name when done == 0:
        let v = {0: 1, 0: 2}
        choose x in {1: 1} + v by chance:
            done = 18

    action draw_plus_right_function when done == 0:
        choose x in {1: 1} + pair(k) by chance:
            done = 19

    action draw_key_removed when done == 0:
        choose x in {0: 1, 0: 2, 1: 1} - {1} by chance:
            done = 20

    action draw_variable when done == 0:
        m = {0: 1, 0: 2}
        choose x in m by chance:
            done = 21

    action draw_field when done == 0:
        let r = Box({0: 1, k: 2})
        choose x in r.inside by chance:
            done = 22

    action draw_unrelated when done == 0:
        let w = {0: 1, 0: 2}
        choose x in {0: len(w)} by chance:
            done = 23

reachable after_bound: P.done == 1
reachable after_distinct: P.done == 2
reachable after_changed: P.done == 3
reachable after_changed_distinct: P.done == 4
reachable after_function: P.done == 5
reachable after_function_distinct: P.done == 6
reachable after_argument: P.done == 7
reachable after_branch_taken: P.done == 8
reachable after_branch_not_taken: P.done == 9
reachable after_lookup: P.done == 10
reachable after_loop: P.done == 11
reachable after_chosen: P.done == 12
reachable after_comprehension: P.done == 13
reachable after_nested: P.done == 14
reachable after_plus_left: P.done == 15
reachable after_plus_right: P.done == 16
reachable after_plus_left_name: P.done == 17
reachable after_plus_right_name: P.done == 18
reachable after_plus_right_function: P.done == 19
reachable after_key_removed: P.done == 20
reachable after_variable: P.done == 21
reachable after_field: P.done == 22
reachable after_unrelated: P.done == 23
invariant unbreakable: true
final: true

check all: expect violates unbreakable
