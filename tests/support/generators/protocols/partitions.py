"""Adds link failures that lose messages to the protocols of the other generators."""

import re
from random import Random


def with_dropping_cuts(generate, first_seed):
    """Yield the protocols of 500 seeds that send messages, each with `cut … drop` and repairs in place of its own."""
    for seed in range(first_seed, first_seed + 500):
        random = Random(seed)
        text = re.sub(r"(?m)^    (cut|heal)\b.*\n", "", generate(seed))
        cut = f"cut up to {random.choice([1, 1, 2])} drop"
        heal = random.choice(["heal", "heal up to 1"])
        if "\nnetwork:\n" in text and " send " in text:
            yield text.replace("\nnetwork:\n", f"\nnetwork:\n    {cut}\n    {heal}\n")
