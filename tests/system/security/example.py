"""The client of PROTOCOL.md, section 16. usage: example.py KEY_FILE"""
import sys
import tomllib

import msgpack
import zmq

with open(sys.argv[1], "rb") as file:
    key = tomllib.load(file)
socket = zmq.Context().socket(zmq.REQ)
socket.curve_publickey, socket.curve_secretkey, socket.curve_serverkey = (
    key[name].encode() for name in ("public-key", "secret-key", "server-key"))
socket.connect(key["endpoints"][0])
socket.send(msgpack.packb([1, 3, 1, 5000, b"app/greeting"]))
print(msgpack.unpackb(socket.recv())[11][0][1].decode())
