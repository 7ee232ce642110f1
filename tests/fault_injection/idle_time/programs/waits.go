// Like waits.c with an argument.
package main

import (
	"fmt"
	"time"
)

func main() {
	start := time.Now()
	time.Sleep(300 * time.Millisecond)
	fmt.Println("sleep", time.Since(start).Seconds(), time.Now().Round(0).Sub(start).Seconds())
}
