# Lets `docker compose logs` and other commands find the stack without -f.
name: zkp-ledger
include:
- docker-compose.production.yml
