protocol ConstantTable "a guard looks up a computed table, or evaluates its formula"

const LOOKS_UP = true
const PRODUCTS = {x: {y: (x * y) % 7 for y in 0..19} for x in 0..19}

def product(x, y) = PRODUCTS[x][y] if LOOKS_UP else (x * y) % 7

process P:
    var a: 0..199 = 0
    var b: 0..199 = 0

    action right when a < 199 and product(a % 20, b % 20) < 7:
        a += 1

    action down when b < 199:
        b += 1

final: true

check table: expect holds
check formula: LOOKS_UP = false expect holds
