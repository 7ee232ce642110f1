protocol Shop "A box office that reserves and sells one seat"

enum User = ann | bob

process Office:
    var status: free | held | sold = free
    var owner: User? = none
    var sales: 0..3 = 0

    action hold(user in User) when status == free:
        status = held, owner = user

    action buy(user in User) when status == held and owner == user:
        require sales < 3  # only bounds the model
        status = sold, sales += 1

    action cancel(user in User) when owner == user:
        status = free, owner = none

invariant owned: Office.status != free implies Office.owner != none
