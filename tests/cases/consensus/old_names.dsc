protocol OldNames "a name of the spec wins over a word that came later"

const unlimited = 1

message kept(each: bool)

def honest(each) = not each
def signed(a) = said(a)
def said(a) = a

process byzantine:
    var count_of: 0..2 = 0

    on start:
        send kept(false) to self

    on kept(each) when honest(each) and signed(true):
        count_of += 1

check one_copy: network.duplicate = unlimited expect holds
