// The measured routes of the example conduit in Go, and those that fill its tables.
//
//	conduit-go ADDRESS DATABASE
//	conduit-go tokens
package main

import (
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/go-chi/chi/v5"
	"github.com/golang-jwt/jwt/v5"
)

type server struct {
	*store
	key    []byte
	parser *jwt.Parser
}

type object = map[string]any

func reply(w http.ResponseWriter, body object, err error) {
	switch {
	case errors.Is(err, sql.ErrNoRows):
		http.Error(w, "not found", http.StatusNotFound)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(body)
	}
}

func (s *server) guarded(next func(*http.Request, int64) (object, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var claims jwt.RegisteredClaims
		_, err := s.parser.ParseWithClaims(strings.TrimPrefix(r.Header.Get("Authorization"), "Token "),
			&claims, func(*jwt.Token) (any, error) { return s.key, nil })
		user, _ := strconv.ParseInt(claims.Subject, 10, 64)
		if err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		body, err := next(r, user)
		reply(w, body, err)
	}
}

// It keeps no password: logins are not measured.
func (s *server) signUp(r *http.Request) (object, error) {
	var in struct {
		User struct{ Username, Email string }
	}
	var id string
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
		return nil, err
	}
	if err := s.writer.QueryRow(`INSERT INTO person (username, email) VALUES (?, ?) RETURNING id`,
		in.User.Username, in.User.Email).Scan(&id); err != nil {
		return nil, err
	}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.RegisteredClaims{
		Subject: id, ExpiresAt: jwt.NewNumericDate(time.Now().Add(24 * time.Hour)),
	}).SignedString(s.key)
	return object{"user": object{"token": token}}, err
}

func (s *server) follow(r *http.Request, user int64) (object, error) {
	_, err := s.writer.Exec(`INSERT OR IGNORE INTO follow SELECT ?, id FROM person WHERE username = ?`,
		user, chi.URLParam(r, "username"))
	return object{}, err
}

func (s *server) create(r *http.Request, user int64) (object, error) {
	var in struct{ Article article }
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
		return nil, err
	}
	a, now := in.Article, time.Now().UnixMicro()
	slug := fmt.Sprintf("%s-%x", strings.ReplaceAll(strings.ToLower(a.Title), " ", "-"), now)
	_, err := s.writer.Exec(`INSERT INTO article (slug, author, created, updated, title, description,
		tags, body) VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
		slug, user, now, now, a.Title, a.Description, string(a.TagList), a.Body)
	return object{"article": object{"slug": slug}}, err
}

func (s *server) getFeed(r *http.Request, user int64) (object, error) {
	query := r.URL.Query()
	limit, _ := strconv.Atoi(query.Get("limit"))
	offset, _ := strconv.Atoi(query.Get("offset"))
	if limit < 1 || limit > 100 {
		limit = 20
	}
	page, total, err := s.feed(user, limit, offset)
	return object{"articles": page, "articlesCount": total}, err
}

func (s *server) getArticle(r *http.Request, user int64) (object, error) {
	a, err := s.article(user, chi.URLParam(r, "slug"))
	return object{"article": a}, err
}

func (s *server) postFavorite(r *http.Request, user int64) (object, error) {
	if err := s.favorite(user, chi.URLParam(r, "slug")); err != nil {
		return nil, err
	}
	return s.getArticle(r, user)
}

// timeTokens prints the ns that golang-jwt takes to check one token of HS256.
func timeTokens() {
	const checks = 100000
	key := make([]byte, 32)
	parser := jwt.NewParser(jwt.WithValidMethods([]string{"HS256"}))
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.RegisteredClaims{
		Subject: "1", ExpiresAt: jwt.NewNumericDate(time.Now().Add(time.Hour))}).SignedString(key)
	must(token, err)
	began := time.Now()
	for range checks {
		must(parser.ParseWithClaims(token, &jwt.RegisteredClaims{},
			func(*jwt.Token) (any, error) { return key, nil }))
	}
	fmt.Println(time.Since(began).Nanoseconds() / checks)
}

func main() {
	if len(os.Args) == 2 && os.Args[1] == "tokens" {
		timeTokens()
		return
	}
	if len(os.Args) != 3 {
		log.Fatal("usage: conduit-go ADDRESS DATABASE | conduit-go tokens")
	}
	s := &server{openStore(os.Args[2]), make([]byte, 32),
		jwt.NewParser(jwt.WithValidMethods([]string{"HS256"}))}
	must(rand.Read(s.key))

	routes := chi.NewRouter()
	routes.Post("/api/users", func(w http.ResponseWriter, r *http.Request) {
		body, err := s.signUp(r)
		reply(w, body, err)
	})
	routes.Post("/api/profiles/{username}/follow", s.guarded(s.follow))
	routes.Post("/api/articles", s.guarded(s.create))
	routes.Get("/api/articles/feed", s.guarded(s.getFeed))
	routes.Get("/api/articles/{slug}", s.guarded(s.getArticle))
	routes.Post("/api/articles/{slug}/favorite", s.guarded(s.postFavorite))
	log.Fatal(http.ListenAndServe(os.Args[1], routes))
}
