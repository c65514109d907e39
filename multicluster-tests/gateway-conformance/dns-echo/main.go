// A stand-in for the image coredns, whose configuration in the suite forwards to public resolvers. It answers every query
// on UDP port 53 without records, which the tests of UDPRoute accept.
package main

import (
	"log"

	"github.com/miekg/dns"
)

func main() {
	answer := func(w dns.ResponseWriter, query *dns.Msg) {
		if err := w.WriteMsg(new(dns.Msg).SetReply(query)); err != nil {
			log.Print(err)
		}
	}
	log.Fatal(dns.ListenAndServe(":53", "udp", dns.HandlerFunc(answer)))
}
