// The program of every image in the trial. It answers HTTP and gRPC health checks at $PORT, HTTPS at $TLS_PORT, and
// UDP at $PORT. At /calls it calls the services that its environment names, which call theirs, and lists who answered.
// Given a URL, it fetches that as wget does, or sends a packet to udp://HOST:PORT.
package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"strings"
	"time"
)

var client = http.Client{Timeout: time.Minute}

func main() {
	if len(os.Args) > 1 {
		os.Exit(fetch(os.Args[len(os.Args)-1]))
	}
	address := net.JoinHostPort(os.Getenv("LISTEN_ON"), os.Getenv("PORT"))
	http.HandleFunc("/", answer)
	http.HandleFunc("/calls", call)
	http.HandleFunc("/grpc.health.v1.Health/Check", serving)
	go echo(address)
	if port := os.Getenv("TLS_PORT"); port != "" {
		secure := httptest.NewUnstartedServer(http.DefaultServeMux)
		secure.Listener, _ = net.Listen("tcp", ":"+port)
		secure.StartTLS()
	}
	server := http.Server{Addr: address, Protocols: new(http.Protocols)}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	panic(server.ListenAndServe())
}

func hostname() string {
	name, _ := os.Hostname()
	return name
}

// The path /ready fails while there is a file /tmp/not-ready, and so on.
func answer(w http.ResponseWriter, r *http.Request) {
	if _, err := os.Stat("/tmp/not-" + path.Base(r.URL.Path)); err == nil {
		w.WriteHeader(503)
	}
	fmt.Fprintln(w, hostname())
}

func serving(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Trailer", "Grpc-Status")
	w.Write([]byte{0, 0, 0, 0, 2, 8, 1})
	w.Header().Set("Grpc-Status", "0")
}

func call(w http.ResponseWriter, _ *http.Request) {
	fmt.Fprintln(w, hostname(), "on", os.Getenv("STARLING_NODE"))
	for _, variable := range os.Environ() {
		name, target, _ := strings.Cut(variable, "=")
		if !strings.HasSuffix(name, "_ADDR") {
			continue
		}
		if reply, err := client.Get("http://" + target + "/calls"); err != nil {
			fmt.Fprintln(w, "failed:", target, err)
		} else {
			io.Copy(w, reply.Body)
			reply.Body.Close()
		}
	}
}

func echo(address string) {
	socket, err := net.ListenPacket("udp", address)
	for err == nil {
		var from net.Addr
		if _, from, err = socket.ReadFrom(make([]byte, 64)); err == nil {
			socket.WriteTo([]byte(hostname()), from)
		}
	}
}

func fetch(url string) int {
	if target, isUDP := strings.CutPrefix(url, "udp://"); isUDP {
		return send(target)
	}
	reply, err := client.Get(url)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Fprintln(os.Stderr, " ", reply.Proto, reply.Status)
	io.Copy(os.Stdout, reply.Body)
	return 0
}

func send(target string) int {
	socket, err := net.Dial("udp", target)
	if err != nil {
		return 1
	}
	socket.SetDeadline(time.Now().Add(10 * time.Second))
	socket.Write([]byte("hello"))
	reply := make([]byte, 256)
	length, _ := socket.Read(reply)
	fmt.Println(string(reply[:length]))
	return 0
}
