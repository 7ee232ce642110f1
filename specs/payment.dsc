protocol Payment "A client retries a payment until the bank confirms it"
# A retried request needs duplicate suppression: A. Birrell, B. Nelson: Implementing remote procedure calls.
# ACM TOCS 2(1), 1984.

const DEDUPLICATE = false

message Pay, Paid

process Client:
    var tries: 0..2 = 0
    var confirmed: bool = false

    action pay when not confirmed and tries < 2:
        tries += 1
        send Pay to Bank

    on Paid:
        confirmed = true

process Bank:
    var charges: 0..2 = 0

    on Pay from client:
        if charges == 0 or not DEDUPLICATE:
            charges += 1
        send Paid to client

network:
    order unordered
    loss up to 1

invariant charged_once: Bank.charges <= 1
final: Client.confirmed

check naive: expect violates charged_once
check fixed: DEDUPLICATE = true expect holds
