package main

import (
	"bytes"
	"io"
	"log"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/textproto"
	"regexp"
	"strings"
)

var receiptPattern = regexp.MustCompile(`(?s)your order (\w+)\. You have paid €13\.50 .*2 × .*7 Teapot Lane`)

// orderOf checks a receipt, and returns the id of its order.
func orderOf(raw []byte) string {
	message, err := mail.ReadMessage(bytes.NewReader(raw))
	check(err)
	if message.Header.Get("Content-Transfer-Encoding") == "quoted-printable" {
		message.Body = quotedprintable.NewReader(message.Body)
	}
	text, err := io.ReadAll(message.Body)
	check(err)
	match := receiptPattern.FindSubmatch(text)
	if match == nil {
		log.Fatalf("a receipt is wrong: %s", raw)
	}
	return string(match[1])
}

func smtpTalk(conn *textproto.Conn, onReceipt func(id string)) {
	defer conn.Close()
	for reply := "220 ready"; conn.PrintfLine("%s", reply) == nil && reply != "221 bye"; {
		command, err := conn.ReadLine()
		if err != nil {
			return
		}
		reply = "250 ok"
		switch strings.ToUpper(command) {
		case "QUIT":
			reply = "221 bye"
		case "DATA":
			check(conn.PrintfLine("354 go on"))
			raw, err := conn.ReadDotBytes()
			check(err)
			onReceipt(orderOf(raw))
		}
	}
}

func smtpServe(listener net.Listener, onReceipt func(id string)) {
	for {
		conn, err := listener.Accept()
		check(err)
		go smtpTalk(textproto.NewConn(conn), onReceipt)
	}
}
