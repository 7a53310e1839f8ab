"""Reports in a kubelet's place that pods are ready, crash or end. No container runs."""

import ssl
import threading
from contextlib import contextmanager

import httpx


class Kubelet:
    """`fails` tells of a pod whether it crashes. `seen` has each new pod, and the number of database pods beside it."""

    def __init__(self, client, fails):
        self._client = client
        self._fails = fails
        self.seen = []

    def report(self, ending):
        while not ending.wait(0.3):
            for pod in self._pods(fieldSelector="status.phase=Pending"):
                self.seen.append((pod, len(self._pods(labelSelector="app.kubernetes.io/name=postgres"))))
                self.set_status(pod, self._fails(pod))

    def _pods(self, **selector):
        return self._client.get("pods", params=selector).json()["items"]

    def set_status(self, pod, fails):
        # Ready since long ago, so that no rollout pauses.
        ready = {"type": "Ready", "status": str(not fails), "lastTransitionTime": "2020-01-01T00:00:00Z"}
        status = {"phase": "Running", "conditions": [ready]}
        if "job-name" in pod["metadata"]["labels"]:
            ended = {
                "name": pod["spec"]["containers"][0]["name"],
                "state": {"terminated": {"exitCode": int(fails)}},
            }
            status = {"phase": "Failed" if fails else "Succeeded", "containerStatuses": [ended]}
        headers = {"Content-Type": "application/strategic-merge-patch+json"}
        self._client.patch(f"pods/{pod['metadata']['name']}/status", json={"status": status}, headers=headers)


@contextmanager
def kubelet(folder, port, fails=lambda _: False):
    token = (folder / "tokens.csv").read_text().partition(",")[0]
    with httpx.Client(
        base_url=f"https://127.0.0.1:{port}/api/v1/namespaces/zkp-ledger",
        headers={"Authorization": f"Bearer {token}"},
        verify=ssl.create_default_context(cafile=folder / "ca.crt"),
        trust_env=False,
        timeout=60,
    ) as client:
        reporter = Kubelet(client, fails)
        ending = threading.Event()
        thread = threading.Thread(target=reporter.report, args=[ending])
        thread.start()
        try:
            yield reporter
        finally:
            ending.set()
            thread.join()
