"""Sends five datagrams a second from one socket. Prints who answered each."""
import os
import socket
import sys
import time

sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sender.connect((sys.argv[1], 5140))
sender.settimeout(0.2)
end = time.time() + 200
while time.time() < end and not os.path.exists(sys.argv[2]):
    try:
        sender.send(b"line")
        print(sender.recv(2048).decode(), flush=True)
    except OSError:
        print("lost", flush=True)
    time.sleep(0.2)
