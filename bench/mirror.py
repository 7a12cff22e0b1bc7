"""A TCP proxy that duplicates a client's traffic across many server connections, so that one browser generates the load of many."""
import asyncio
import re
import threading
from collections import Counter

from cluster import free_port

STATUS_LINE = re.compile(rb"HTTP/1\.1 (\d{3}) ")
WEBSOCKET_TEXT_FRAME = 0x81


class MirrorProxy:
    """The client receives the responses of the first connection. Responses on the other connections are counted and discarded.

    `copies` may change between requests, but must not exceed its value at the time any open WebSocket was established.
    """

    def __init__(self, server_port: int, copies: int) -> None:
        self.port = free_port()
        self.copies = copies
        self.client_messages = 0
        self.received_bytes = 0
        self.statuses: Counter[int] = Counter()
        self.open_websockets = 0
        self._server_port = server_port
        loop = asyncio.new_event_loop()
        loop.run_until_complete(asyncio.start_server(self._handle_client, "127.0.0.1", self.port))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def _handle_client(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        upstreams: dict[int, asyncio.StreamWriter] = {}
        previous_copies = self.copies
        async with asyncio.TaskGroup() as receivers:
            while data := await read(reader):
                self.client_messages += 1
                copies = self.copies
                for index in range(copies):
                    if index not in upstreams or upstreams[index].is_closing():
                        source, upstreams[index] = await asyncio.open_connection("127.0.0.1", self._server_port)
                        receivers.create_task(self._receive(source, upstreams[index], None if index else writer))

                    # After a pause, the seed responds to the first message with a frame that the client already has. Send the message
                    # twice so that the duplicate connection does not stay one frame behind and receive only empty updates.
                    is_resumed = index >= previous_copies and data[0] == WEBSOCKET_TEXT_FRAME
                    upstreams[index].write(data * 2 if is_resumed else data)
                previous_copies = copies
            for upstream in upstreams.values():
                upstream.close()

    async def _receive(self, source: asyncio.StreamReader, upstream: asyncio.StreamWriter, client: asyncio.StreamWriter | None) -> None:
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
        upstream.close()
        if client:
            client.close()


async def read(reader: asyncio.StreamReader) -> bytes:
    """Returns an empty result if the peer has closed or reset the connection."""
    try:
        return await reader.read(1 << 16)
    except ConnectionError:
        return b""
