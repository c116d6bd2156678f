// Client is the client of conformance.proto. It reads commands and writes reports.
package main

import (
	"encoding/binary"
	"io"
	"log"
	"os"

	"cell.internal/cell"
	"google.golang.org/protobuf/proto"

	pb "celltest/gen/conformance"
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

// readCommand returns nil at the end of the input.
func readCommand() *pb.Command {
	var size uint32
	err := binary.Read(os.Stdin, binary.LittleEndian, &size)
	if err == io.EOF {
		return nil
	}
	check(err)
	b := make([]byte, size)
	_, err = io.ReadFull(os.Stdin, b)
	check(err)
	command := new(pb.Command)
	check(proto.Unmarshal(b, command))
	return command
}

func writeReport(report *pb.Report) {
	b, err := proto.Marshal(report)
	check(err)
	check(binary.Write(os.Stdout, binary.LittleEndian, uint32(len(b))))
	_, err = os.Stdout.Write(b)
	check(err)
}

func main() {
	clients := map[string]pb.ConformanceClient{}
	for command := readCommand(); command != nil; command = readCommand() {
		if clients[command.Cell] == nil {
			clients[command.Cell] = pb.NewConformanceClient(cell.Open(command.Cell))
		}
		writeReport(execute(clients[command.Cell], command))
	}
}
