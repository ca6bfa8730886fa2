// Hosts the manual's route. The session is a cookie with the user's id, and the job queue is a loop.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

var removed sync.Map

func userID(r *http.Request) string {
	if cookie, err := r.Cookie("user"); err == nil {
		return cookie.Value
	}
	return ""
}

func channelsOf(_ context.Context, user string) (map[string]bool, error) {
	_, isRemoved := removed.Load(user)
	return map[string]bool{"team:1": !isRemoved}, nil
}

func main() {
	http.HandleFunc("/token", token)
	http.HandleFunc("/login/", func(w http.ResponseWriter, r *http.Request) {
		id := map[string]string{"ann": "1", "bob": "2"}[r.FormValue("username")]
		http.SetCookie(w, &http.Cookie{Name: "user", Value: id, Path: "/"})
	})
	http.HandleFunc("/teams/1/remove/", func(w http.ResponseWriter, r *http.Request) {
		user := strings.Split(r.URL.Path, "/")[4]
		removed.Store(user, true)
		go func() {
			for recheck(user) != nil {
				time.Sleep(time.Second)
			}
		}()
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil))
}
