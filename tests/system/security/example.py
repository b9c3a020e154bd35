"""The client of PROTOCOL.md, section 16. usage: example.py KEY_FILE"""
import sys
import tomllib

import msgpack
import zmq

with open(sys.argv[1], "rb") as file:
    key = tomllib.load(file)
for server_key in filter(None, (key["server-key"], key.get("next-server-key"))):  # two during a rotation
    socket = zmq.Context.instance().socket(zmq.REQ)
    socket.linger = 0
    socket.curve_publickey, socket.curve_secretkey = key["public-key"].encode(), key["secret-key"].encode()
    socket.curve_serverkey = server_key.encode()
    socket.connect(key["endpoints"][0])
    socket.send(msgpack.packb([1, 3, 1, 5000, b"app/greeting"]))
    if socket.poll(5000):
        print(msgpack.unpackb(socket.recv())[11][0][1].decode())
        break
else:
    sys.exit("no answer: the node is down, or the key file is outdated")
