#!/usr/bin/env bash
# ./deploy.sh on a real Docker engine: a start, a proof, a misspelt setting, an update and its rollback.
# It leaves a running stack behind, so it is for a disposable machine such as a CI runner.
set -euo pipefail
cd "$(dirname "$0")/../../.."
fail() { echo "$1" >&2; exit 1; }
[ -z "$(docker volume ls --quiet --filter name=zkp-ledger_)" ] || fail "This machine already has a ledger."

prove() { # through nginx, with the node's image as the client
    local -x ZKP_NB_TOKEN
    ZKP_NB_TOKEN=$(./deploy.sh token alice --role reader --role submitter)
    docker run --rm --interactive --network host --workdir /tmp --entrypoint python --env ZKP_NB_TOKEN \
        --volume "$PWD/certs/authority.pem:/authority.pem:ro" --env SSL_CERT_FILE=/authority.pem zkp-dataset-ledger - <<'PYTHON'
import os
import pandas as pd
import zkp_nb as zkp

zkp.connect("https://localhost", os.environ["ZKP_NB_TOKEN"])
people = pd.DataFrame({"age": [12, 30, 45]})
people.zkp.commit(f"people-{os.urandom(4).hex()}")
people[people.age >= 18].zkp.prove(zkp.filter("age >= 18")).save("adults.zkp")
assert zkp.verify("adults.zkp")
PYTHON
}

# Only the first command gets the secrets.
DB_PASSWORD=$(openssl rand -hex 32) JWT_SECRET=$(openssl rand -hex 32) GRAFANA_ADMIN_PASSWORD=$(openssl rand -hex 32) ./deploy.sh
for scheme in http https; do
    curl --fail --silent --show-error --cacert certs/authority.pem "$scheme://localhost:8080/api/cluster/status" | grep '"ok"'
done
curl --fail --silent --show-error http://localhost:3000/api/health
docker compose logs --tail 5 zkp-ledger-primary
prove

containers=$(docker compose ps --quiet)
sed -i 's/^rate_limit_requests_per_minute.*/rate_limit_request_per_minute = 2000/' config/production.toml
if output=$(./deploy.sh 2>&1); then fail "A misspelt setting was deployed."; fi
grep "Did you mean rate_limit_requests_per_minute" <<<"$output" || fail "$output"
[ "$(docker compose ps --quiet)" = "$containers" ] || fail "A refused update replaced a container."
prove

sed -i 's/^rate_limit_request_/rate_limit_requests_/' config/production.toml
./deploy.sh
./deploy.sh rollback
git diff --exit-code config/production.toml
prove
