"""Rate limiting: requests per minute for each caller, counted exactly over the last 60 seconds."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, Final
from urllib.parse import urlsplit

from limits import RateLimitItemPerMinute
from limits.aio.storage import MemoryStorage, Storage
from limits.aio.strategies import MovingWindowRateLimiter
from limits.errors import StorageError
from limits.storage import storage_from_string

from zkp_nb.server.logs import describe, log
from zkp_nb.server.problems import Problem

_AWAY_SECONDS: Final = 5.0
"""How long a storage that failed is not asked again."""

_PATIENCE: Final[Mapping[str, float]] = {"socket_connect_timeout": 0.5, "socket_timeout": 0.5}
"""Seconds to wait for Redis, or for one of its sentinels; once, while the library would try four times."""

_CONNECTIONS: Final = 16
"""A burst of requests would otherwise begin more TLS handshakes than can end in that time."""

_ALTOGETHER: Final = 2.0
"""Seconds after which a request is counted by this node, whatever it waits for."""


class Quota:
    """Counts requests in the memory of this node, or for all nodes together in Redis.

    While Redis does not answer, each node counts by itself: a caller may get as many requests from each.

    Args:
        per_minute: requests of one caller.
        storage: where they are counted, as the library `limits` writes it. `rediss://` and `rediss+sentinel://`
            use TLS, with the options of redis-py in the query, such as `?ssl_ca_certs=FILE`.
    """

    def __init__(self, per_minute: int, storage: str) -> None:
        shared = not storage.startswith("memory:")
        secured = storage.startswith("rediss")
        options: dict[str, Any] = {}
        if shared:
            from redis.asyncio.connection import parse_url
            from redis.asyncio.retry import Retry
            from redis.backoff import NoBackoff

            once: dict[str, Any] = {**_PATIENCE, "retry": Retry(NoBackoff(), 0)}
            if storage.startswith("rediss+sentinel:"):  # `limits` has no scheme for this
                once |= {"ssl": True, **parse_url(f"redis://?{urlsplit(storage).query}")}
                storage = storage.replace("rediss", "redis", 1)
            options = {"implementation": "redispy", **once}
            if storage.startswith("redis+sentinel:"):
                options["sentinel_kwargs"] = once
        found = storage_from_string(f"async+{storage}", wrap_exceptions=True, **options)
        assert isinstance(found, Storage)
        self._storage = found
        if secured:
            for client in self._clients():
                _share_tls_context(client.connection_pool)
        self._limiter = MovingWindowRateLimiter(found)
        self._own = MovingWindowRateLimiter(MemoryStorage()) if shared else self._limiter
        self._connections = asyncio.Semaphore(_CONNECTIONS)
        self._away_until = 0.0
        self.away = False
        """Whether the shared storage did not answer when it was last asked."""
        self._item = RateLimitItemPerMinute(per_minute)
        self._told = RateLimitItemPerMinute(1, namespace="TOLD")

    async def take(self, who: str, tell: Callable[[], Awaitable[object]]) -> None:
        """Count one request.

        Args:
            who: whose quota it is.
            tell: called once a minute for those who go on.

        Raises:
            Problem: "rate-limited", where there have been too many.
        """
        if time.monotonic() >= self._away_until:
            try:
                async with asyncio.timeout(_ALTOGETHER), self._connections:
                    if time.monotonic() >= self._away_until:  # an earlier request may have failed meanwhile
                        await self._take(self._limiter, who, tell)
                        self.away = False
                        return None
            except (StorageError, TimeoutError) as error:
                self.away = True
                self._away_until = time.monotonic() + _AWAY_SECONDS
                log("warning", "requests are counted by this node alone", **describe(error))
        return await self._take(self._own, who, tell)

    async def close(self) -> None:
        """End the connections to Redis, which the library leaves to its user."""
        for client in self._clients():
            await client.aclose()

    def _clients(self) -> list[Any]:
        bridge = getattr(self._storage, "bridge", None)
        if bridge is None:
            return []
        if hasattr(bridge, "sentinel"):
            return [bridge.storage, bridge.storage_replica, *bridge.sentinel.sentinels]
        return [bridge.storage]

    async def _take(
        self, limiter: MovingWindowRateLimiter, who: str, tell: Callable[[], Awaitable[object]]
    ) -> None:
        if await limiter.hit(self._item, who):
            return
        if await limiter.hit(self._told, who):
            await tell()
        reset, _ = await limiter.get_window_stats(self._item, who)
        wait = max(1, math.ceil(reset - time.time()))
        raise Problem(
            "rate-limited",
            f"The limit is {self._item.amount:,} requests a minute; wait {wait} seconds.",
            {"Retry-After": str(wait)},
        )


def _share_tls_context(pool: Any) -> None:
    """redis-py would read all trusted certificates for each connection, which blocks a node during a burst."""
    base, context = pool.connection_class, pool.connection_class(**pool.connection_kwargs).ssl_context

    def initialise(connection: Any, **options: Any) -> None:
        base.__init__(connection, **options)
        connection.ssl_context = context

    pool.connection_class = type(base.__name__, (base,), {"__init__": initialise})
