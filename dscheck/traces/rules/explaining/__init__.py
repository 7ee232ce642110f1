"""Says why a claim fails or may fail, after its value is known.

`failed_claims` builds the finding. `explanation` follows the rule's syntax to the failing part, `operands` states the
values there, `nearest_events` finds the event that almost fits, and `witnesses` collects the lines to quote.

The outcome is decided before, but later reviews read the witnesses and the awaited events, so choose those with care.
"""
