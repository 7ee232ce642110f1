"""The model-based testing adapter for the example box office."""

from pathlib import Path

from shop import Shop, Unavailable

SPEC = Path(__file__).with_name("shop.dsc")


class ShopAdapter:
    refuses = {"hold": Unavailable, "buy": Unavailable, "cancel": None}

    def __init__(self):
        self.shop = Shop()

    def hold(self, office, user):
        self.shop.hold(user)

    def buy(self, office, user):
        self.shop.buy(user)

    def cancel(self, office, user):
        self.shop.cancel(user)

    def observe(self):
        return {"Office": vars(self.shop)}
