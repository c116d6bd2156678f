"""Fills a RealWorld back end through its API, and checks what it answers.

    api.py fill PEER URL PEOPLE    writes PEER.tokens and PEER.slugs
    api.py show PEER URL           prints some replies, less what may differ between peers
    api.py liked PEER URL N        fails unless request N of load.lua has made a favorite
"""
import http.client
import json
import random
import sys

ARTICLES_EACH, FOLLOWS_EACH = 25, 20
verb, peer, url = sys.argv[1:4]
server = http.client.HTTPConnection(url.removeprefix("http://"), timeout=60)


def ask(method, path, token=None, **body):
    headers = {"Content-Type": "application/json"} if body else {}
    if token:
        headers["Authorization"] = "Token " + token
    server.request(method, "/api" + path, json.dumps(body).encode() if body else None, headers)
    reply = server.getresponse()
    text = reply.read()
    if reply.status >= 300:
        sys.exit(f"{peer}: {method} {path}: {reply.status} {text}")
    return json.loads(text)


def lines(kind):
    with open(f"{peer}.{kind}") as file:
        return file.read().split()


def fill(people):
    chance = random.Random(1)
    tokens, slugs = [], []
    for i in range(people):
        user = {"username": f"name{i}", "email": f"{i}@example.org", "password": "open sesame"}
        tokens.append(ask("POST", "/users", user=user)["user"]["token"])
    for token in tokens:
        for i in chance.sample(range(people), min(FOLLOWS_EACH, people)):
            ask("POST", f"/profiles/name{i}/follow", token)
    for i in range(people * ARTICLES_EACH):
        article = {
            "title": f"Article number {i}",
            "description": "What this article is about, in one short sentence.",
            "body": "Some words of text. " * 50,
            "tagList": sorted(f"tag{n}" for n in chance.sample(range(100), 2)),
        }
        slugs.append(ask("POST", "/articles", chance.choice(tokens), article=article)["article"]["slug"])
    for kind, values in ("tokens", tokens), ("slugs", slugs):
        with open(f"{peer}.{kind}", "w") as file:
            print(*values, sep="\n", file=file)


def show():
    for token, slug in zip(lines("tokens")[:5], lines("slugs")):
        feed = ask("GET", "/articles/feed", token)
        article = ask("GET", "/articles/" + slug, token)["article"]
        for each in *feed["articles"], article:
            del each["slug"], each["createdAt"], each["updatedAt"]
        print(json.dumps([feed, article], sort_keys=True, indent=1))


def liked(n):
    tokens, slugs = lines("tokens"), lines("slugs")
    if n >= len(tokens) * len(slugs):
        sys.exit(f"{peer}: all people like all articles; measure with more people")
    token = tokens[(n + n // len(slugs)) % len(tokens)]
    article = ask("GET", "/articles/" + slugs[n % len(slugs)], token)["article"]
    if not article["favorited"] or not article["favoritesCount"]:
        sys.exit(f"{peer}: request {n} made no favorite")


{"fill": fill, "show": show, "liked": liked}[verb](*map(int, sys.argv[4:]))
