// Reports the source line that sends each command to Distributed Lab. You do not need to edit this file.

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

const maxSegmentBytes = 512 * 1024

// sourceLine is a line of the exercise. The zero value means that the line is unknown.
type sourceLine struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

// userLine returns the innermost frame of a stack that is in the exercise.
func userLine(stack []uintptr) sourceLine {
	frames := runtime.CallersFrames(stack)
	for more := len(stack) > 0; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		// A call that a panic runs is followed by the frames that panicked, not by the frame that deferred it.
		if frame.Function == "runtime.gopanic" {
			break
		}
		name := filepath.Base(frame.File)
		if strings.HasPrefix(frame.Function, "main.") && filepath.IsAbs(frame.File) && name != "lab.go" && name != "lines.go" {
			return sourceLine{frame.File, frame.Line}
		}
	}
	return sourceLine{}
}

// callerLine locates a command whose driver writes on the calling goroutine.
func callerLine() sourceLine {
	stack := make([]uintptr, 64)
	return userLine(stack[:runtime.Callers(0, stack)])
}

// waitingLine locates a command whose driver writes on another goroutine while the caller waits in a function.
// The line is unknown if goroutines from different lines are waiting there.
func waitingLine(function string) (found sourceLine) {
	goroutines := make([]runtime.StackRecord, runtime.NumGoroutine()+16)
	count, complete := runtime.GoroutineProfile(goroutines)
	for i := 0; complete && i < count; i++ {
		stack := goroutines[i].Stack()
		frames := runtime.CallersFrames(stack)
		for more := len(stack) > 0; more; {
			var frame runtime.Frame
			if frame, more = frames.Next(); frame.Function != function {
				continue
			}
			line := userLine(stack)
			if line.File == "" || (found.File != "" && found != line) {
				return sourceLine{}
			}
			found = line
		}
	}
	return found
}

// lineDialer opens connections that report the line that its function returns for each write.
type lineDialer func() sourceLine

func (locate lineDialer) Dial(network, address string) (net.Conn, error) {
	return locate.DialContext(context.Background(), network, address)
}

func (locate lineDialer) DialTimeout(network, address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return locate.DialContext(ctx, network, address)
}

func (locate lineDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	channel := os.Getenv("DISTRIBUTED_LAB_SOURCE_LINES")
	tcp, isTCP := conn.(*net.TCPConn)
	if !isTCP || channel == "" {
		return conn, err
	}
	local, _ := tcp.LocalAddr().(*net.TCPAddr)
	remote, _ := tcp.RemoteAddr().(*net.TCPAddr)
	if local == nil || remote == nil {
		return conn, nil
	}
	prefix := filepath.Join(channel, strconv.Itoa(remote.Port), strconv.Itoa(local.Port))
	reporting := &lineConn{Conn: tcp, locate: locate, prefix: prefix}
	if reporting.segment = reporting.create(0); reporting.segment == nil {
		return conn, nil
	}
	return reporting, nil
}

// lineConn appends a record to the connection's current segment file before each write.
type lineConn struct {
	net.Conn
	locate lineDialer
	prefix string

	mutex       sync.Mutex
	segment     *os.File
	index, size int
	sent        int64
}

func (c *lineConn) Write(data []byte) (int, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if line := c.locate(); line.File != "" && c.hasRoom() {
		record, _ := json.Marshal(struct {
			From int64 `json:"from"`
			To   int64 `json:"to"`
			sourceLine
		}{c.sent, c.sent + int64(len(data)), line})
		written, _ := c.segment.Write(append(record, '\n'))
		c.size += written
	}
	written, err := c.Conn.Write(data)
	c.sent += int64(written)
	return written, err
}

func (c *lineConn) Close() error {
	// Closing the connection first ends a blocked write, which holds the mutex.
	err := c.Conn.Close()
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.segment.Close()
	return err
}

// SyscallConn lets go-redis check whether an idle connection is still open.
func (c *lineConn) SyscallConn() (syscall.RawConn, error) {
	return c.Conn.(syscall.Conn).SyscallConn()
}

// hasRoom replaces a full segment once the lab has deleted the previous one. Windows cannot delete an open file.
func (c *lineConn) hasRoom() bool {
	if c.size < maxSegmentBytes {
		return true
	}
	if _, err := os.Stat(fmt.Sprintf("%s.%d", c.prefix, c.index-1)); err == nil {
		return false
	}
	next := c.create(c.index + 1)
	if next == nil {
		return false
	}
	fmt.Fprintln(c.segment, `{"continued":true}`)
	c.segment.Close()
	c.segment, c.index, c.size = next, c.index+1, 0
	return true
}

// create returns nil if the lab does not collect lines for this server.
func (c *lineConn) create(index int) *os.File {
	file, err := os.OpenFile(fmt.Sprintf("%s.%d", c.prefix, index), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil
	}
	fmt.Fprintf(file, "{\"version\":1,\"pid\":%d}\n", os.Getpid())
	return file
}
