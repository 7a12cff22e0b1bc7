namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Polls Redis and Valkey with INFO over a persistent connection, so that polling continues at maxclients.</summary>
internal sealed class RedisReader(ApplicationTarget target, ApplicationContext context) : IApplicationReader
{
    private const int DefaultPort = 6379;

    // The default sections of INFO take about 5 KiB.
    private const int MaxReplyBytes = 1024 * 1024;

    private const int MaxSentinelPrimaries = 1_000;

    private readonly CounterDelta _hits = new();
    private readonly CounterDelta _misses = new();
    private byte[] _buffer = new byte[8192];
    private Stream? _connection;
    private ApplicationAddress? _address;
    private TimeSpan _nextNewConnectionTime;
    private bool _isPortGuessed;
    private bool _hasReplied;

    public static ApplicationType Type { get; } =
        new("redis", AddressFormats.HostPort | AddressFormats.SocketPath, (target, context) => new RedisReader(target, context))
        {
            DefaultPort = DefaultPort,
            MatchesProgram = name => name is "redis-server" or "valkey-server",
            MatchesCommandLine = arguments => !arguments.Any(a => a.Contains("sentinel]", StringComparison.Ordinal)),
        };

    public async Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        var info = await RequestInfoAsync(reading, cancellationToken).ConfigureAwait(false);
        var version = info.GetText("redis_version") ?? throw CreateProtocolError();

        // Valkey reports the Redis version that it is compatible with as redis_version.
        reading.Version = info.GetText("valkey_version") is { } valkeyVersion ? $"Valkey {valkeyVersion}" : version;
        reading.UptimeSeconds = info.GetNumber("uptime_in_seconds");
        AddClientMetrics(reading, info);
        await VerifyNewConnectionAsync(info, cancellationToken).ConfigureAwait(false);
        if ((info.GetText("redis_mode") ?? info.GetText("server_mode")) == "sentinel")
        {
            AddSentinelMetrics(reading, info);
            return;
        }

        AddMemoryMetrics(reading, info);
        AddKeyspaceMetrics(reading, info);
        string[] saveResults = ["rdb_last_bgsave_status", "aof_last_write_status", "aof_last_bgrewrite_status"];
        reading.AddFlag("redis.persistence.failed", Array.Exists(saveResults, key => info.GetText(key) == "err"));
        reading.AddFlag("redis.replication.link_down", info.GetText("master_link_status") == "down");
        if (info.GetNumber("loading") == 1)
        {
            reading.Status = ApplicationStatus.Unreachable(
                "the server is loading its data and rejects commands until it has finished", ApplicationError.Loading);
        }
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    private static double GetOrZero(StatusFields info, string key) => info.GetNumber(key) is > 0 and var value ? value : 0;

    // connected_clients excludes replicas and the cluster bus, but both count toward maxclients.
    private static double CountConnections(StatusFields info) =>
        info.GetNumber("connected_clients") + GetOrZero(info, "connected_slaves") + GetOrZero(info, "cluster_connections");

    // The field is "errorstat_CODE:count=N", and is absent until the first error.
    private static double CountErrors(StatusFields info, string code) =>
        info.GetText($"errorstat_{code}") is { } errors ? StatusFields.ParseNumber(errors.Split('=', ',').ElementAtOrDefault(1)) : 0;

    // Each primary is listed as "master0:name=shop,status=ok,address=10.0.0.1:6379,slaves=2,sentinels=3".
    private static void AddSentinelMetrics(ApplicationReading reading, StatusFields info)
    {
        var count = (int)GetOrZero(info, "sentinel_masters");
        reading.AddOmittedSeries(Math.Max(0, count - MaxSentinelPrimaries));
        for (var i = 0; i < Math.Min(count, MaxSentinelPrimaries); i++)
        {
            if (info.GetText($"master{i}")?.Split(",status=") is [var name, var status])
            {
                var primary = NameSanitizer.Sanitize(name.Split('=', 2)[^1], ApplicationSettings.MaxNameLength);
                reading.AddFlag("redis.sentinel.primary.up", status.StartsWith("ok", StringComparison.Ordinal), ("primary", primary));
            }
        }
    }

    private static void AddClientMetrics(ApplicationReading reading, StatusFields info)
    {
        reading.AddGauge("redis.clients.connected", "{client}", info.GetNumber("connected_clients"));
        reading.AddGauge("redis.clients.blocked", "{client}", info.GetNumber("blocked_clients"));
        reading.AddRatio("redis.clients.utilization", CountConnections(info), info.GetNumber("maxclients"));
        reading.AddCounter("redis.connections.rejected", "{connection}", info.GetNumber("rejected_connections"));
        reading.AddCounter("redis.commands.processed", "{command}", info.GetNumber("total_commands_processed"));
    }

    private static void AddMemoryMetrics(ApplicationReading reading, StatusFields info)
    {
        var used = info.GetNumber("used_memory");
        reading.AddGauge("redis.memory.used", "By", used);
        reading.AddCounter("redis.writes.rejected", "{command}", CountErrors(info, "OOM") + CountErrors(info, "NOREPLICAS"));
        if (info.GetNumber("maxmemory") is > 0 and var limit)
        {
            // Replication and AOF buffers do not count toward maxmemory.
            var counted = used - GetOrZero(info, "mem_not_counted_for_evict");
            reading.AddRatio("redis.memory.utilization", counted, limit, ("policy", NameSanitizer.Sanitize(
                info.GetText("maxmemory_policy") ?? "unknown", maxChars: 30)));
        }
    }

    private static ApplicationStatusException CreateProtocolError() =>
        new(ApplicationStatus.InvalidResponse("the response is not a Redis INFO reply; check the address and the tls setting"));

    private void AddKeyspaceMetrics(ApplicationReading reading, StatusFields info)
    {
        // Each database that has keys is listed as "db0:keys=1,expires=0,avg_ttl=0".
        const string KeysPrefix = "keys=";
        var keys = info.All
            .Where(f => f.Key.StartsWith("db", StringComparison.Ordinal) && f.Value.StartsWith(KeysPrefix, StringComparison.Ordinal))
            .Sum(f => StatusFields.ParseNumber(f.Value.Split(',')[0].AsSpan(KeysPrefix.Length)));
        reading.AddGauge("redis.keys.count", "{key}", keys);
        reading.AddCounter("redis.keys.evicted", "{key}", info.GetNumber("evicted_keys"));
        reading.AddCounter("redis.keys.expired", "{key}", info.GetNumber("expired_keys"));
        reading.AddCounter("redis.keyspace.hits", "{lookup}", info.GetNumber("keyspace_hits"));
        reading.AddCounter("redis.keyspace.misses", "{lookup}", info.GetNumber("keyspace_misses"));
        var hits = _hits.Update(info.GetNumber("keyspace_hits"));
        reading.AddRatio("redis.keyspace.hit_ratio", hits, hits + _misses.Update(info.GetNumber("keyspace_misses")));
    }

    private void AddClusterState(ApplicationReading reading, string reply)
    {
        // The state is also "fail" on a new node that has no slots yet. With cluster-require-full-coverage off, it stays "ok" when a
        // shard fails. A server that is loading its data returns an error.
        var cluster = StatusFields.Parse(reply);
        reading.AddFlag("redis.cluster.failed", cluster.GetText("cluster_state") is { } state
            ? (state != "ok" && cluster.GetNumber("cluster_slots_assigned") > 0) || cluster.GetNumber("cluster_slots_fail") > 0
            : null);
        if (reply.StartsWith("NOPERM", StringComparison.Ordinal))
        {
            reading.Status = ApplicationStatus.NeedsSetup(
                "the user is not allowed to run CLUSTER INFO", $"ACL SETUSER {target.User ?? "default"} +cluster|info");
        }
    }

    private async Task<StatusFields> RequestInfoAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        var isReused = _connection is not null;
        try
        {
            if (_address is null)
            {
                var clientAddress = FindClientAddress();
                _address = clientAddress ?? target.Addresses[0];
                _isPortGuessed = clientAddress is null && target.HasAmbiguousPort;
            }

            reading.IsPortGuessed = _isPortGuessed;
            reading.Address = _address.ToString();
            if (!isReused)
            {
                await ConnectAsync(_address, cancellationToken).ConfigureAwait(false);
            }

            var info = StatusFields.Parse(await SendAsync(_connection!, ["INFO"], cancellationToken).ConfigureAwait(false));
            if (info.GetNumber("cluster_enabled") == 1)
            {
                var reply = await SendAsync(_connection!, ["CLUSTER", "INFO"], cancellationToken, allowError: true).ConfigureAwait(false);
                AddClusterState(reading, reply);
            }

            return info;
        }
        catch (IOException) when (isReused)
        {
            // The server closes idle connections if its timeout setting is shorter than the poll interval.
            Dispose();
            return await RequestInfoAsync(reading, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException) when (target.Process is not null && !_hasReplied)
        {
            Dispose();
            throw new ApplicationStatusException(ApplicationStatus.NeedsSetup(
                "the server closed the connection; if it requires TLS, add the settings to agent.conf and restart the agent",
                target.FormatConfig($"{_address}", "tls-ca = \"/PATH\"", "tls-certificate = \"/PATH\"", "tls-key = \"/PATH\"")));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    // The process title, such as "redis-server *:6379 [cluster]", identifies the client port. A cluster node also listens on a bus port.
    private ApplicationAddress? FindClientAddress()
    {
        var title = string.Join(' ', target.Process?.CommandLine ?? []) + " ";
        return target.Addresses.FirstOrDefault(a => title.Contains($":{a.ListenPort} ", StringComparison.Ordinal));
    }

    private async Task ConnectAsync(ApplicationAddress address, CancellationToken cancellationToken)
    {
        var password = context.ReadSecret(target.Password);
        _connection = await OpenAsync(address, cancellationToken).ConfigureAwait(false);
        if (target.User is not null || password is not null)
        {
            string[] command = target.User is { } user ? ["AUTH", user, password ?? ""] : ["AUTH", password!];
            await SendAsync(_connection, command, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task<Stream> OpenAsync(ApplicationAddress address, CancellationToken cancellationToken)
    {
        _nextNewConnectionTime = context.Time.GetElapsedTime(0) + ApplicationTarget.NewConnectionInterval;
        return address.ConnectAsync(target.Tls?.CreateOptions(address.Host, context), cancellationToken);
    }

    // At maxclients, the attempt would count as a rejected connection and raise an alert although no client was affected.
    private async Task VerifyNewConnectionAsync(StatusFields info, CancellationToken cancellationToken)
    {
        if (context.Time.GetElapsedTime(0) < _nextNewConnectionTime || CountConnections(info) >= info.GetNumber("maxclients"))
        {
            return;
        }

        try
        {
            // Any reply, including NOAUTH, shows that the server accepts connections.
            using var connection = await OpenAsync(_address!, cancellationToken).ConfigureAwait(false);
            await SendAsync(connection, ["PING"], cancellationToken, allowError: true).ConfigureAwait(false);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Sends a command and returns its string reply. See https://redis.io/docs/latest/develop/reference/protocol-spec/.</summary>
    /// <param name="allowError">True to return the text of an error reply instead of throwing.</param>
    private async Task<string> SendAsync(Stream connection, string[] command, CancellationToken cancellationToken, bool allowError = false)
    {
        var request = $"*{command.Length}\r\n{string.Concat(command.Select(a => $"${Encoding.UTF8.GetByteCount(a)}\r\n{a}\r\n"))}";
        await connection.WriteAsync(Encoding.UTF8.GetBytes(request), cancellationToken).ConfigureAwait(false);
        var received = 0;
        int lineLength;
        while ((lineLength = _buffer.AsSpan(0, received).IndexOf("\r\n"u8)) < 0)
        {
            received += received == _buffer.Length || (received > 0 && !"+-$"u8.Contains(_buffer[0]))
                ? throw CreateProtocolError()
                : await connection.ReadAtLeastAsync(_buffer.AsMemory(received), 1, true, cancellationToken).ConfigureAwait(false);
        }

        _hasReplied = true;
        var line = Encoding.UTF8.GetString(_buffer, 0, lineLength);
        if (line is ['+' or '-', .. var text])
        {
            return line[0] == '+' || allowError
                ? text
                : throw new ApplicationStatusException(DescribeError(command[0], text) with { HasResponded = true });
        }

        if (line is not ['$', .. var lengthText]
            || !int.TryParse(lengthText, NumberStyles.None, CultureInfo.InvariantCulture, out var length) || length > MaxReplyBytes)
        {
            throw CreateProtocolError();
        }

        var start = lineLength + 2;
        var end = start + length + 2;
        Array.Resize(ref _buffer, Math.Max(_buffer.Length, end));
        await connection.ReadExactlyAsync(_buffer.AsMemory(received, Math.Max(0, end - received)), cancellationToken).ConfigureAwait(false);
        return Encoding.UTF8.GetString(_buffer, start, length);
    }

    private ApplicationStatus DescribeError(string command, string error)
    {
        var code = error.Split(' ')[0];
        var isDiscovered = target.Process is not null;
        var config = target.FormatConfig($"{_address}", $"password = \"file:{target.PasswordFile}\"");
        return code switch
        {
            _ when error.StartsWith("ERR max number of clients", StringComparison.Ordinal) =>
                ApplicationStatus.Unreachable("the server has reached its client limit (maxclients)", ApplicationError.ConnectionLimit),
            "DENIED" => ApplicationStatus.NeedsSetup(
                "protected mode blocks the agent; set a password on the server, add it to agent.conf and restart the agent", config),
            "NOAUTH" or "NOPERM" when isDiscovered =>
                ApplicationStatus.NeedsSetup("the server requires a password; add it to agent.conf and restart the agent", config),
            "NOAUTH" => ApplicationStatus.LoginRefused("the server requires a password; add it to agent.conf", config),
            "NOPERM" => ApplicationStatus.LoginRefused(
                "the user is not allowed to run INFO", $"ACL SETUSER {target.User ?? "default"} +info"),
            "WRONGPASS" => ApplicationStatus.LoginRefused("invalid user name or password, or the user is disabled"),

            // The error is omitted because an "unknown command" error repeats the arguments, including the password.
            "ERR" when command == "AUTH" =>
                ApplicationStatus.LoginRefused("the server rejected AUTH; check the password and whether the server requires one"),
            _ when error.StartsWith("ERR unknown command", StringComparison.Ordinal) =>
                ApplicationStatus.NeedsSetup("the INFO command is disabled; remove its rename-command line from the server's config"),
            _ => ApplicationStatus.InvalidResponse($"the server returned an error: {error}"),
        };
    }
}
