"""Tells whether one word may be a slip of the finger for another."""

MIN_LETTERS = 3  # `n`, `id` and `ok` resemble too many names.
_MIN_LETTERS_FOR_ANOTHER = 5  # One other letter turns `sent` into `seen`, and `last` into `lost`.


def is_typo(word: str, other: str) -> bool:
    """Return whether two words differ by one added, omitted or replaced letter, or by one exchange of neighbours."""
    start = next((at for at, (a, b) in enumerate(zip(word, other, strict=False)) if a != b), min(len(word), len(other)))
    first, second = word[start:], other[start:]
    if first[1:] == second or first == second[1:]:
        return min(len(word), len(other)) >= MIN_LETTERS
    is_exchange = first[:2] == second[1::-1] and first[2:] == second[2:]
    return is_exchange or (first[1:] == second[1:] and len(word) >= _MIN_LETTERS_FOR_ANOTHER)
