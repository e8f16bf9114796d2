# SPDX-License-Identifier: BSD-3-Clause
"""Prices, debts and settling with real nodes and the command line: payments_test.py TROUPE [TEST...]"""

import http.client
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import storage_nodes
from storage_nodes import MIB, TROUPE, Node, command, content, eventually, expect, kill, metric, noise, refusal, report

# isort: split
from programs import fetch, join, run

PRICE = ("--price", "2")
PAYING = ("--max-price", "2")
CREDIT_FOR_STRANGERS = "TROUPE_BLOCKS_STRANGERS=10"


def put(node, data):
    return node.json("/api/v1/blocks", data)["cid"]


def debts(node):
    return {row["peer"]: (row["owed_to_us"], row["we_owe"]) for row in report(node, "debts")["peers"]}


class Market(storage_nodes.WithNodes):
    def pair(self, *flags, settings=()):
        self.seller = self.node("seller", *(flags or PRICE), settings=[CREDIT_FOR_STRANGERS, *settings])
        self.buyer = self.node("buyer", peers=[self.seller])

    def expect_debt(self, amount):
        expect(debts(self.seller), {self.buyer.id: (amount, 0)})
        expect(debts(self.buyer), {self.seller.id: (0, amount)})

    def buy(self, size):
        expect(content(self.buyer, put(self.seller, noise(size)), *PAYING), noise(size))

    def voter(self, name, balance, peers=(), settings=()):
        flags = ["--type", "at2", "--opening-balance", str(balance), "--group-changes", "open"]
        flags += [f"--peer={peer.address}" for peer in peers]
        return self.stack.enter_context(Node(TROUPE, self.work / name, *PRICE, *flags, prefix=["env", *settings]))

    def group(self, size, balance, settings=()):
        nodes = [self.voter("n0", balance, settings=settings)]
        nodes[0].ask("trust me")
        while len(nodes) < size:
            nodes.append(self.voter(f"n{len(nodes)}", balance, nodes))
            join(nodes[0], nodes[-1], nodes[0], len(nodes))
        for node in nodes:
            node.wait_until(f"voting {size}")
        self.seller, self.buyer = nodes[:2]
        return nodes

    def expect_balance(self, nodes, owner, balance):
        eventually(lambda: expect({node.ask(f"balance {owner.id}") for node in nodes}, {str(balance)}))

    def open_accounts(self, nodes, balance):
        for node in nodes:
            node.ask(f"open {balance}")
            self.expect_balance(nodes, node, balance)


class Buying(Market):
    def test_a_buyer_pays_for_nothing_that_does_not_fit(self):
        self.seller = self.node("seller", *PRICE, settings=[CREDIT_FOR_STRANGERS])
        self.buyer = self.node("buyer", peers=[self.seller], settings=["TROUPE_BLOCKS_QUOTA_MB=2"])
        address = put(self.seller, noise(5 * MIB))
        self.assertIn("nothing was bought", refusal(self.buyer, "get", address, *PAYING))
        expect(content(self.buyer, address, *PAYING, "--length", "10"), noise(5 * MIB)[:10])
        eventually(lambda: self.expect_debt(2 * MIB))

    def test_both_sides_have_the_total_when_get_ends_and_after_kills(self):
        self.pair()
        self.buy(10_000_000)
        self.expect_debt(20_000_000)
        expect(metric(self.seller, "blocks_owed_to_us"), 20_000_000)
        kill(self.seller.process)
        kill(self.buyer.process)
        self.seller = self.node("seller", "--price", "1", settings=[CREDIT_FOR_STRANGERS])
        expect(debts(self.seller), {self.buyer.id: (20_000_000, 0)})
        self.buyer = self.node("buyer", peers=[self.seller])
        self.expect_debt(20_000_000)
        self.buy(7)
        self.expect_debt(20_000_007)

    def test_ranges_pins_and_checks_pay_for_the_parts_that_they_get(self):
        self.pair()
        address = put(self.seller, noise(3 * MIB))
        content(self.buyer, address, "--offset", str(MIB), "--length", "5", *PAYING)
        self.expect_debt(2 * MIB)
        command(self.buyer, "pin", address, *PAYING)
        self.expect_debt(6 * MIB)
        expect(content(self.buyer, address), noise(3 * MIB))
        command(self.buyer, "check", address, *PAYING)
        self.expect_debt(12 * MIB)

    def test_a_folder_costs_its_files_and_its_listing(self):
        self.pair()
        total = 0
        for words in (("get", "-o", self.work / "copy"), ("pin",)):
            files = {str(number): noise(100, (words[0], number)) for number in range(40)}
            address = storage_nodes.output(self.seller, "put", self.folder(words[0], files))
            command(self.buyer, *words, address, *PAYING)
            total += 4_000 + len(content(self.seller, address))
            self.expect_debt(2 * total)
        storage_nodes.expect_same(self.work / "get", self.work / "copy")


class Refusals(Market):
    def test_nothing_is_bought_without_consent(self):
        self.seller = self.node("seller", *PRICE)
        self.buyer = self.node("buyer", "--gateway", "127.0.0.1:0", peers=[self.seller])
        gateway = self.buyer.wait_for_line(r"(?i)gateway.*?(127\.0\.0\.1:\d+)")
        address = put(self.seller, noise(1_000))
        with ThreadPoolExecutor(5) as pool:
            page = pool.submit(fetch, gateway, "GET", f"/{address}?max_price=2")
            plain = pool.submit(fetch, self.buyer.api, "GET", f"/api/v1/blocks/{address}")
            commands = (["get", "--max-price", "1"], ["get"], ["pin"])
            for error in pool.map(lambda words: refusal(self.buyer, *words, address), commands):
                self.assertIn("price is 2", error)
        expect([answer.result()[0].status for answer in (page, plain)], [402, 402])
        with closing(http.client.HTTPConnection(self.buyer.api)) as browser:
            browser.request("GET", f"/api/v1/blocks/{address}?max_price=2", headers={"Sec-Fetch-Site": "cross-site"})
            expect(browser.getresponse().status, 403)
        expect(fetch(self.buyer.api, "GET", f"/api/v1/blocks/{address}?max_price=-1")[0].status, 400)
        expect((debts(self.buyer), metric(self.seller, "blocks_sent_bytes_total")), ({}, 0))
        self.assertIn("--type at2", refusal(self.buyer, "settle", self.seller.id))


class Credit(Market):
    def test_each_buyer_has_its_own_credit_and_the_seller_limits_the_strangers(self):
        settings = ["TROUPE_BLOCKS_CREDIT=2000"]
        friend = self.node("friend", *PRICE, settings=[*settings, CREDIT_FOR_STRANGERS])
        self.pair(*PRICE, "--peer", friend.address, settings=[*settings, "TROUPE_BLOCKS_STRANGERS=2"])
        self.buy(1_000)
        more, copy = put(self.seller, b"more"), self.work / "more"
        second, third = (self.node(name, peers=[self.seller]) for name in ("second", "third"))
        expect(report(second, "get", more, "-o", copy, *PAYING)["paid"], 8)
        self.assertIn(b"has paid 8 ", command(second, "check", more, *PAYING).stderr)
        for refused in (self.buyer, third):
            self.assertIn("no more credit", refusal(refused, "get", put(self.seller, b"other"), *PAYING))
        for number in range(100):
            for seller, buyer in ((self.seller, friend), (friend, self.seller)):
                data = noise(500, (number, seller.id))
                expect(buyer.http(f"/api/v1/blocks/{put(seller, data)}?max_price=2"), data)
        expect(debts(friend), {self.seller.id: (100_000, 100_000)})


class Settling(Market):
    def test_settling_twice_pays_once(self):
        nodes = self.group(4, 100_000_000)
        self.open_accounts(nodes, 100_000_000)
        self.buy(10_000_000)
        for paid in (20_000_000, 0):
            answer = report(self.buyer, "settle", self.seller.id)
            expect(answer, {"peer": self.seller.id, "paid": paid, "total": 20_000_000})
            self.expect_balance(nodes, self.buyer, 80_000_000)
            self.expect_balance(nodes, self.seller, 120_000_000)
            self.expect_debt(0)
            kill(self.buyer.process)
            nodes[1] = self.buyer = self.voter("n1", 100_000_000, [self.seller])

    def test_only_the_difference_of_two_debts_is_settled(self):
        nodes = self.group(2, 7_000, ["TROUPE_BLOCKS_CREDIT=2000"])
        self.open_accounts(nodes, 7_000)
        self.buy(400)
        self.seller, self.buyer = self.buyer, self.seller
        self.buy(850)
        expect(report(self.buyer, "settle", self.seller.id)["paid"], 900)
        self.expect_balance(nodes, self.seller, 7_900)
        self.seller, self.buyer = self.buyer, self.seller
        self.buy(600)  # half of the credit, if the buyer has noticed that it was paid
        self.expect_balance(nodes, self.buyer, 6_700)

    def test_a_buyer_settles_by_itself_until_its_money_is_gone(self):
        nodes = self.group(2, 7_000, ["TROUPE_BLOCKS_CREDIT=2000"])
        self.open_accounts(nodes, 7_000)
        for size in (1_000, 1_001, 1_002, 1_003):
            self.buy(size)
        self.expect_balance(nodes, self.buyer, 994)
        self.assertIn("insufficient funds", refusal(self.buyer, "settle", self.seller.id))
        self.assertIn("no more credit", refusal(self.buyer, "get", put(self.seller, b"more"), *PAYING))


class Rules(Market):
    def test_nodes_with_other_opening_balances_are_in_no_group(self):
        self.group(2, 100)
        self.buy(5)
        self.assertIn("WrongOpeningBalance", self.buyer.ask("open 101"))
        self.assertIn("has no account", refusal(self.buyer, "settle", self.seller.id))
        other = self.voter("other", 101, [self.seller])
        self.seller.wait_until("peers 3")
        other.ask(f"trust {self.seller.id}")
        self.seller.ask(f"join {other.id}")
        self.assertIn("this node is no voter", refusal(other, "settle", self.seller.id))
        self.assertIn("is no voter", refusal(self.seller, "settle", other.id))
        other.stop()
        with self.assertRaisesRegex(AssertionError, "--opening-balance 101"):
            run(TROUPE, "node", "--data", other.folder, "--type", "at2", "--opening-balance", "100")


if __name__ == "__main__":
    storage_nodes.main()
