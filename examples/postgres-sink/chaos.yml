# A GitHub Actions workflow that tests sink.py under faults. Copy it to .github/workflows, and set the repository
# variable KAFKA_LAB_ARCHIVE to the address of a release's archive for x86-64 Linux.
name: Chaos

on: [pull_request]

permissions:
  contents: read

jobs:
  chaos:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    services:
      postgres:
        image: postgres:17
        env:
          POSTGRES_PASSWORD: test
        ports: ["5432:5432"]
        options: --health-cmd pg_isready --health-interval 2s --health-retries 30
    env:
      PGHOST: 127.0.0.1
      PGUSER: postgres
      PGPASSWORD: test
    steps:
      - uses: actions/checkout@v5
      - name: Install Kafka Lab and the application
        env:
          ARCHIVE: ${{ vars.KAFKA_LAB_ARCHIVE }}
        run: |
          curl --fail --location "$ARCHIVE" | tar -xz -C "$RUNNER_TEMP" --strip-components 1
          echo "$RUNNER_TEMP" >> "$GITHUB_PATH"
          python3 -m venv .venv && .venv/bin/pip install -r requirements.txt
      # The step fails unless every run passes, so an inconclusive run stops the pipeline too.
      - name: Run it under faults
        run: |
          kafka-lab chaos --seed 1 --runs 3 --for 30s --instances 2 \
            --input orders --value '{"id":"{id}","cents":1250}' --check "psql -Atc 'SELECT id FROM orders'" \
            --junit chaos.xml --report chaos.json -- .venv/bin/python sink.py
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: chaos
          path: |
            chaos.xml
            chaos.json
