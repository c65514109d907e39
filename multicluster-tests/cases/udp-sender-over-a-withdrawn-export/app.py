"""Answers each datagram with the name of the pod."""
import socket
import sys

server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind((sys.argv[1], int(sys.argv[2])))
while True:
    server.sendto(sys.argv[3].encode(), server.recvfrom(2048)[1])
