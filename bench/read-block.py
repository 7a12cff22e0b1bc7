#!/usr/bin/env python3
"""Decodes a dense block (version 3, see docs/dev/storage.md) to CSV: timestamps, then the schema columns. Missing values are empty.

usage: bench/read-block.py BLOCK [--is CSV.gz]
With --is it compares the block with a recording and prints how many columns differ. It was written from that page alone, to see whether it says enough:
bench/read-block.py tests/Messages.Tests/Fixtures/wire/sampleblock-v3-recording.bin --is tests/Messages.Tests/Fixtures/recording/node-10min.csv.gz
"""
import gzip
import sys


class Plain:
    def __init__(self, data):
        self.bits, self.at = int.from_bytes(data, "little"), 0

    def read(self, count):
        self.at += count
        return self.bits >> (self.at - count) & ((1 << count) - 1)


class RangeCode:
    def __init__(self, data):
        self.data, self.next, self.range = data + bytes(32), 8, 2**64 - 1
        self.code = int.from_bytes(self.data[:8], "big")

    def symbol(self, edges):
        unit = self.range >> 15
        found = max(i for i, edge in enumerate(edges) if unit * edge <= self.code)
        upper = edges[found + 1] if found + 1 < len(edges) else 32768
        self.code -= unit * edges[found]
        self.range = unit * (upper - edges[found])
        if self.range < 2**32:
            self.range <<= 32
            self.code = self.code << 32 | int.from_bytes(self.data[self.next:self.next + 4], "big")
            self.next += 4
        return found


class Symbols:
    def __init__(self):
        self.contexts = {}

    def edges(self, context):
        return self.contexts.setdefault(context, [[2048 * i for i in range(16)], 0])[0]

    def learn(self, context, symbol):
        edges, seen = self.contexts[context]
        shift = (1, 2, 3, 3, 4, 4, 4, 4, 4, 4, 5)[min(seen, 10)]
        for i in range(16):
            edges[i] += ((i if i <= symbol else 32752 + i) - edges[i]) >> shift
        self.contexts[context][1] += 1

    def share(self, context, symbol):
        return (self.edges(context) + [32768])[symbol + 1] - self.edges(context)[symbol]

    def read(self, code, context):
        symbol = code.symbol(self.edges(context))
        self.learn(context, symbol)
        return symbol


class Bits:
    def __init__(self, shift):
        self.zeros, self.shift = {}, shift

    def read(self, code, context):
        zeros = self.zeros.get(context, 32768)
        bit = code.symbol((0, zeros >> 1))
        self.zeros[context] = zeros + ((32 if bit else 65504) - zeros >> self.shift)
        return bit


class Residuals:
    """The residuals of one column; `seen` has class and sign of each row, for columns that lean on this one."""

    def __init__(self, code, plain, base, signed, companion):
        self.code, self.plain, self.base, self.signed, self.companion = code, plain, base, signed, companion
        self.own, self.second, self.signs, self.tops = Symbols(), Symbols(), Bits(5), Bits(6)
        self.last, self.minus, self.level, self.weight, self.seen = 0, 0, 0, 32768, [(0, 0)]

    def read(self, row):
        context, after, state = min(31, self.level >> 3) + 32 * self.minus, 1 if self.last else 0, 0
        if self.companion is None:
            found = self.own.read(self.code, context)
        else:
            size, minus = self.companion[row]
            state = 3 if size == 0 else 2 if minus else 1
            found = self.mixed(context, size + 16 * minus + 32 * after)
        self.level += (16 * found - self.level) >> 2
        minus = self.signs.read(self.code, self.minus + 2 * after + 4 * min(7, found) + 32 * state) if found and self.signed else 0
        self.last, self.minus = found, minus
        self.seen.append((found, minus))
        return -self.size(found) if minus else self.size(found)

    def mixed(self, first, second):
        edges = [b + ((a - b) * (self.weight >> 8) >> 8) for a, b in zip(self.own.edges(first), self.second.edges(second))]
        found = self.code.symbol(edges)
        better = self.own.share(first, found) - self.second.share(second, found)
        self.weight += (65536 - self.weight) >> 5 if better > 0 else -(self.weight >> 5) if better < 0 else 0
        self.own.learn(first, found)
        self.second.learn(second, found)
        return found

    def size(self, found):
        if found == 0:
            return 0
        if found == 1 and self.base:
            return self.plain.read(self.base + 1)
        if found == 15:
            below = self.plain.read(6)
            return 1 << below | self.plain.read(below)
        below = self.base + found - 1
        if below == 0:
            return 1
        return (2 + self.tops.read(self.code, found)) << (below - 1) | self.plain.read(below - 1)


class Block:
    def __init__(self, data):
        if data[0] != 3:
            sys.exit("this is a block of version %d" % data[0])
        self.data, self.at = data, 10
        rows, columns = self.count(), self.count()
        self.times = self.column(rows, [])[0]
        if data[1] & 1:
            self.column(rows, [])
        self.columns = []
        for _ in range(columns):
            self.columns.append(self.column(rows, self.columns))

    def count(self):
        value = shift = 0
        while True:
            byte = self.data[self.at]
            self.at += 1
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value

    def number(self):
        value = self.count()
        return value >> 1 ^ -(value & 1)

    def bytes(self):
        length = self.count()
        self.at += length
        return self.data[self.at - length:self.at]

    def column(self, rows, earlier):
        """Values, and what columns that lean on this one need to know."""
        kind = self.count() if rows else 0
        if kind < 3:
            return [0 if kind == 0 else self.number() if kind == 1 else None] * rows, None
        if kind == 4:
            values = self.count()
            there = self.column(rows, [])[0]
            values = iter(self.column(values, [])[0])
            return [next(values) if is_there else None for is_there in there], None
        form, first, divisor, base = self.count(), self.number(), self.count(), self.count()
        companion = earlier[-self.count()][1] if form & 8 else None
        terms = [self.number() for _ in range(self.count())] if form & 16 else []
        terms = [(1 if t > 0 else -1, earlier[-abs(t)][0]) for t in terms]
        code = RangeCode(self.bytes())
        residuals = Residuals(code, Plain(self.bytes()), base, form & 4, companion)
        return self.values(rows, form & 3, first, divisor, terms, residuals), residuals.seen

    def values(self, rows, model, first, divisor, terms, residuals):
        values, step, recent, places, place = [first], 0, [first], Symbols(), 0
        for row in range(1, rows):
            if model == 3:
                place = places.read(residuals.code, place)
                if place < 15:
                    recent.insert(0, recent.pop(place))
                    values.append(recent[0])
                    residuals.seen.append((0, 0))
                    continue
            by = residuals.read(row) * divisor
            step = step + by if model == 2 else by + sum(slope * (other[row] - other[row - 1]) for slope, other in terms)
            value = (first if model == 0 else values[-1]) + step
            values.append((value + 2**63) % 2**64 - 2**63)
            recent = [values[-1]] + recent[:14]
        return values


def main():
    if {"-h", "--help"} & set(sys.argv[1:]):
        print(__doc__)
        return
    with open(sys.argv[1], "rb") as f:
        block = Block(f.read())
    columns = [values for values, _ in block.columns]
    if "--is" not in sys.argv:
        for row, time in enumerate(block.times):
            print(time, *("" if c[row] is None else c[row] for c in columns), sep=",")
        return
    with gzip.open(sys.argv[sys.argv.index("--is") + 1], "rt") as f:
        recorded = list(zip(*(line.strip().split(",") for line in list(f)[1:])))
    wrong = [int(t) for t in recorded[0]] != block.times
    for column, texts in zip(columns, recorded[1:]):
        scale = 100 if any("." in t for t in texts) else 1
        wrong += [round(float(t) * 100) if scale > 1 else int(t) for t in texts] != column
    print("%d columns of %d rows, %d of them wrong" % (len(columns), len(block.times), wrong))
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
