"""A TCP proxy that sends a client's traffic to the server on many connections, so that one browser creates the load of many."""
import asyncio
import re
import threading
from collections import Counter

from cluster import free_port

STATUS_LINE = re.compile(rb"HTTP/1\.1 (\d{3}) ")


class MirrorProxy:
    """The client receives the responses of the first connection. Responses on the other connections are counted and discarded."""

    def __init__(self, server_port: int, copies: int) -> None:
        self.port = free_port()
        self.received_bytes = 0
        self.statuses: Counter[int] = Counter()
        self.open_websockets = 0
        self._server_port = server_port
        self._copies = copies
        loop = asyncio.new_event_loop()
        loop.run_until_complete(asyncio.start_server(self._handle_client, "127.0.0.1", self.port))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def _handle_client(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        upstreams = [await asyncio.open_connection("127.0.0.1", self._server_port) for _ in range(self._copies)]
        receivers = asyncio.gather(*(self._receive(source, None if index else writer) for index, (source, _) in enumerate(upstreams)))
        while data := await read(reader):
            for _, upstream in upstreams:
                upstream.write(data)
        for _, upstream in upstreams:
            upstream.close()
        await receivers

    async def _receive(self, source: asyncio.StreamReader, client: asyncio.StreamWriter | None) -> None:
        upgrades = 0
        while data := await read(source):
            statuses = [int(status) for status in STATUS_LINE.findall(data)]
            self.received_bytes += len(data)
            self.statuses.update(statuses)
            self.open_websockets += statuses.count(101)
            upgrades += statuses.count(101)
            if client:
                client.write(data)
        self.open_websockets -= upgrades
        if client:
            client.close()


async def read(reader: asyncio.StreamReader) -> bytes:
    """Returns an empty result if the peer has closed or reset the connection."""
    try:
        return await reader.read(1 << 16)
    except ConnectionError:
        return b""
