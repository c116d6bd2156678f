package main

import (
	"database/sql"
	"encoding/json"
	"log"
	"time"

	_ "github.com/mattn/go-sqlite3"
)

// The tables and indexes of cells/examples/conduit.
const schema = `
CREATE TABLE person (id INTEGER PRIMARY KEY, username TEXT UNIQUE, email TEXT UNIQUE,
	bio TEXT, image TEXT, written INTEGER DEFAULT 0);
CREATE TABLE follow (follower INTEGER REFERENCES person, followee INTEGER REFERENCES person,
	PRIMARY KEY (follower, followee)) WITHOUT ROWID;
CREATE TABLE article (id INTEGER PRIMARY KEY, slug TEXT UNIQUE, author INTEGER REFERENCES person,
	created INTEGER, updated INTEGER, fans INTEGER DEFAULT 0, title TEXT, description TEXT,
	tags TEXT, body TEXT);
CREATE INDEX article_author ON article (author, created);
CREATE INDEX article_created ON article (created);
CREATE TRIGGER article_count AFTER INSERT ON article
	BEGIN UPDATE person SET written = written + 1 WHERE id = new.author; END;
CREATE TABLE favorite (fan INTEGER REFERENCES person, article INTEGER REFERENCES article,
	PRIMARY KEY (fan, article)) WITHOUT ROWID;
CREATE INDEX favorite_article ON favorite (article);`

// ?1 is the reader.
const columns = `a.slug, a.title, a.description, a.tags, a.created, a.updated, a.fans,
	EXISTS (SELECT 1 FROM favorite WHERE fan = ?1 AND article = a.id), p.username, p.bio, p.image`

type profile struct {
	Username  string  `json:"username"`
	Bio       *string `json:"bio"`
	Image     *string `json:"image"`
	Following bool    `json:"following"`
}

type article struct {
	Slug           string          `json:"slug"`
	Title          string          `json:"title"`
	Description    string          `json:"description"`
	Body           string          `json:"body,omitempty"`
	TagList        json.RawMessage `json:"tagList"`
	CreatedAt      time.Time       `json:"createdAt"`
	UpdatedAt      time.Time       `json:"updatedAt"`
	Favorited      bool            `json:"favorited"`
	FavoritesCount int64           `json:"favoritesCount"`
	Author         profile         `json:"author"`
}

// A pool of readers, and one writer: SQLite's busy handler is much slower than a queue.
type store struct {
	writer                 *sql.DB
	one, page, like, count *sql.Stmt
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Each commit is on disk before its answer, as in celldb.
func openStore(path string) *store {
	name := path + "?_journal_mode=WAL&_synchronous=FULL&_foreign_keys=on&_cache_size=-32000"
	writer, readers := must(sql.Open("sqlite3", name)), must(sql.Open("sqlite3", name))
	writer.SetMaxOpenConns(1)
	readers.SetMaxOpenConns(4)
	readers.SetMaxIdleConns(4)
	must(writer.Exec(schema))
	return &store{
		writer: writer,
		one: must(readers.Prepare(`SELECT ` + columns + `,
			EXISTS (SELECT 1 FROM follow WHERE follower = ?1 AND followee = p.id), a.body
			FROM article a JOIN person p ON p.id = a.author WHERE a.slug = ?2`)),
		page: must(readers.Prepare(`SELECT ` + columns + `, true,
			(SELECT sum(written) FROM follow JOIN person ON id = followee WHERE follower = ?1)
			FROM (SELECT id FROM follow JOIN article a ON author = followee WHERE follower = ?1
				ORDER BY a.created DESC LIMIT ?2 OFFSET ?3) page
			JOIN article a ON a.id = page.id JOIN person p ON p.id = a.author
			ORDER BY a.created DESC`)),
		like: must(writer.Prepare(
			`INSERT OR IGNORE INTO favorite SELECT ?, id FROM article WHERE slug = ?`)),
		count: must(writer.Prepare(`UPDATE article SET fans = fans + 1 WHERE slug = ?`)),
	}
}

// scan reads the columns above, then following, and one more into last.
func (a *article) scan(row interface{ Scan(...any) error }, last any) error {
	var created, updated int64
	err := row.Scan(&a.Slug, &a.Title, &a.Description, (*[]byte)(&a.TagList), &created, &updated,
		&a.FavoritesCount, &a.Favorited, &a.Author.Username, &a.Author.Bio, &a.Author.Image,
		&a.Author.Following, last)
	a.CreatedAt, a.UpdatedAt = time.UnixMicro(created).UTC(), time.UnixMicro(updated).UTC()
	return err
}

func (s *store) article(reader int64, slug string) (*article, error) {
	var a article
	return &a, a.scan(s.one.QueryRow(reader, slug), &a.Body)
}

func (s *store) feed(reader int64, limit, offset int) (page []article, total int64, err error) {
	rows, err := s.page.Query(reader, limit, offset)
	if err != nil {
		return nil, 0, err
	}
	defer rows.Close()
	page = make([]article, 0, limit)
	for rows.Next() {
		var a article
		if err := a.scan(rows, &total); err != nil {
			return nil, 0, err
		}
		page = append(page, a)
	}
	return page, total, rows.Err()
}

func (s *store) favorite(fan int64, slug string) error {
	tx, err := s.writer.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	result, err := tx.Stmt(s.like).Exec(fan, slug)
	if err != nil {
		return err
	}
	if n, _ := result.RowsAffected(); n > 0 {
		if _, err := tx.Stmt(s.count).Exec(slug); err != nil {
			return err
		}
	}
	return tx.Commit()
}
