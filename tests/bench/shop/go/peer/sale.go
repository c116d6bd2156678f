package main

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"net/smtp"
	"os"
	"strings"
	"text/template"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
)

func cipherOf(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(err)
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err)
	}
	return aead
}

func seal(key []byte, text string) []byte { return cipherOf(key).Seal(nil, nil, []byte(text), nil) }

func unseal(key []byte, sealed ...*[]byte) (err error) {
	for _, field := range sealed {
		if *field, err = cipherOf(key).Open(nil, nil, *field, nil); err != nil {
			return err
		}
	}
	return nil
}

type receipt struct {
	Customer string `json:"customer"`
	ID       string `json:"id"`
}

func (receipt) Kind() string { return "receipt" }

var receiptText = template.Must(template.New("").Parse(`From: shop@example.org
To: {{printf "%s" .Email}}
Subject: Your order at Leaf & Kettle
Content-Type: text/plain; charset=utf-8

Hello {{printf "%s" .Name}},

Thank you for your order {{.ID}}. You have paid €{{printf "%.2f" .Euros}} for:
{{range .Lines}}  {{.Pieces}} × {{.Name}}
{{end}}
We will send it to:
{{printf "%s" .Address}}
`))

func (s *shop) mailReceipt(ctx context.Context, job *river.Job[receipt]) error {
	var key []byte
	fields := struct {
		ID                   string
		Name, Email, Address []byte
		Euros                float64
		Lines                []line
	}{ID: job.Args.ID}
	err := s.db.QueryRow(ctx, `SELECT a.key, c.name, c.email, p.address, p.cents / 100.0, p.lines
		FROM purchase p JOIN customer c ON c.id = p.customer JOIN account a ON a.id = p.customer
		WHERE p.customer = $1 AND p.id = $2`, job.Args.Customer, job.Args.ID).
		Scan(&key, &fields.Name, &fields.Email, &fields.Address, &fields.Euros, &fields.Lines)
	if err != nil {
		return err
	}
	if err = unseal(key, &fields.Name, &fields.Email, &fields.Address); err != nil {
		return err
	}
	var mail strings.Builder
	if err = receiptText.Execute(&mail, fields); err != nil {
		return err
	}
	return smtp.SendMail(os.Getenv("SHOP_SMTP"), nil, "shop@example.org",
		[]string{string(fields.Email)}, []byte(mail.String()))
}

type sales struct{}

func (sales) Kind() string { return "sales" }

var _, signer, _ = ed25519.GenerateKey(nil)

// recordSales moves the outbox into a signed block of the audit trail, and into the daily counts.
// If two run at once, one fails on the block's number, and is tried again.
func (s *shop) recordSales(ctx context.Context, _ *river.Job[sales]) error {
	return pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		var entries, previous []byte
		var number int64
		err := tx.QueryRow(ctx, `WITH taken AS (DELETE FROM outbox RETURNING *),
			counted AS (INSERT INTO event_count
				SELECT at::date, entry->>'action', count(*) FROM taken GROUP BY 1, 2
				ON CONFLICT (day, event) DO UPDATE SET count = event_count.count + excluded.count)
			SELECT jsonb_agg(taken ORDER BY id) FROM taken`).Scan(&entries)
		if err != nil || entries == nil {
			return err
		}
		err = tx.QueryRow(ctx, `SELECT number, hash FROM audit_block ORDER BY number DESC LIMIT 1`).
			Scan(&number, &previous)
		if err != nil && !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
		hash := sha256.Sum256(append(previous, entries...))
		_, err = tx.Exec(ctx, `INSERT INTO audit_block VALUES ($1, $2, $3, $4)`,
			number+1, entries, hash[:], ed25519.Sign(signer, hash[:]))
		return err
	})
}
