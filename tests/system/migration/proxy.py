"""A TCP proxy on loopback. Usage: proxy.py PORT TARGET_PORT SECONDS, which is the delay in each direction."""
import asyncio
import contextlib
import sys


async def forward(reader, writer, delay):
    loop = asyncio.get_running_loop()
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 16):
            loop.call_later(delay, writer.write, data)
    await asyncio.sleep(delay)
    loop.call_later(0, writer.close)


async def serve(port, target, delay):
    async def relay(reader, writer):
        try:
            target_reader, target_writer = await asyncio.open_connection("127.0.0.1", target)
        except OSError:
            return writer.close()
        await asyncio.gather(forward(reader, target_writer, delay), forward(target_reader, writer, delay))

    server = await asyncio.start_server(relay, "127.0.0.1", port)
    print("listening", flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(serve(int(sys.argv[1]), int(sys.argv[2]), float(sys.argv[3])))
