using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Tests.Certificates;

[Slow]
public sealed class FleetTokenTests : IAsyncLifetime
{
    private readonly UptimeProvider _time = new();
    private TlsTestSeed _seed = null!;
    private JoinToken _token = null!;

    public async Task InitializeAsync()
    {
        _seed = await TlsTestSeed.StartAsync(new ClockMonitor(_time));
        _token = await CreateTokenAsync("web-*");
    }

    public async Task DisposeAsync() => await _seed.DisposeAsync();

    [Fact]
    public async Task A_rebuilt_host_gets_the_node_id_only_after_the_node_is_known_to_be_disconnected()
    {
        using var original = await JoinAsync(_token, "web-1", "old");
        SetState("old", AvailabilityDown);
        await AssertRejectedAsync("the seed has just started", JoinAsync(_token, "web-1", "new"));
        _time.Uptime = TimeSpan.FromHours(1);
        foreach (var state in new[] { AvailabilityJoining, AvailabilityUp, AvailabilitySuspect, AvailabilityUnknown })
        {
            SetState("old", state);
            await AssertRejectedAsync("only a disconnected node", JoinAsync(_token, "web-1", "new"));
        }

        SetState("old", AvailabilityDown);
        using var rebuilt = await JoinAsync(await CreateTokenAsync("web-*"), "web-1", "new");

        Assert.Equal(("old", true), (GetNodeId(rebuilt), rebuilt.IsReplacement));
        Assert.True(_seed.Store.Read().IsRevoked(original.Certificate.SerialNumber));
        Assert.False(_seed.Store.Read().IsRevoked(rebuilt.Certificate.SerialNumber));
        Assert.Equal("node.replace", Assert.Single(_seed.AuditEntries).Action);
        await AssertRejectedAsync("has just joined", JoinAsync(_token, "web-1", "third"));
    }

    [Fact]
    public async Task A_fleet_token_cannot_take_over_a_renamed_node_through_its_old_name()
    {
        _time.Uptime = TimeSpan.FromHours(1);
        using var original = await JoinAsync(_token, "web-1", "old");
        SetState("old", AvailabilityDown);
        await _seed.Store.UpdateAsync(r => (r with { NodeNames = new Dictionary<string, string> { ["old"] = "db-1" } }, true));

        await AssertRejectedAsync("\"db-1\" does not match the pattern", JoinAsync(_token, "web-1", "old"));
        using var namesake = await JoinAsync(_token, "web-1", "new");
        Assert.Equal(("new", false), (GetNodeId(namesake), namesake.IsReplacement));

        var revoked = await _seed.Store.UpdateAsync(registry => registry.RevokeCertificates("db-1", _time.GetUtcNow()));
        Assert.Equal([("db-1", original.Certificate.SerialNumber)], revoked.Select(entry => (entry.Name, entry.Serial)));
        await AssertRejectedAsync("\"db-1\" does not match the pattern", JoinAsync(await CreateTokenAsync("web-*"), "web-2", "old"));
        using var rebuilt = await JoinAsync(await _seed.CreateTokenAsync(), "db-1", "rebuilt");
        Assert.Equal("old", GetNodeId(rebuilt));
    }

    [Fact]
    public async Task A_fleet_token_cannot_take_over_a_node_outside_its_fleet()
    {
        _time.Uptime = TimeSpan.FromHours(1);
        using var manual = await JoinAsync(await _seed.CreateTokenAsync(), "web-1", "manual");
        using var other = await JoinAsync(await CreateTokenAsync("*"), "web-2", "other");
        SetState("local", AvailabilityDown);

        await AssertRejectedAsync("cannot replace", JoinAsync(_token, "web-1", "new"));
        await AssertRejectedAsync("cannot replace", JoinAsync(_token, "web-2", "new"));
        await AssertRejectedAsync("cannot replace", JoinAsync(_token, "web-3", "manual"));
        await AssertRejectedAsync("did not join with a fleet token", JoinAsync(_token, "web-3", "local"));
    }

    [Fact]
    public async Task A_retired_host_can_enroll_again_but_a_revoked_host_needs_a_new_token()
    {
        using var first = await JoinAsync(_token, "web-1", "id");
        await AssertRejectedAsync("already joined", JoinAsync(_token, "web-1", "id", first));
        await _seed.Store.UpdateAsync(registry => (registry.Retire(["id"]), true));
        using var second = await JoinAsync(_token, "web-1", "id", first);
        Assert.Equal(("id", false), (GetNodeId(second), second.IsReplacement));
        Assert.Equal(["id"], _seed.Store.Read().GetEphemeralPools().Keys);

        await _seed.Store.UpdateAsync(registry => registry.RevokeCertificates("web-1", _time.GetUtcNow()));
        await AssertRejectedAsync("was revoked", JoinAsync(_token, "web-1", "id", second));
        using var reinstalled = await JoinAsync(await _seed.CreateTokenAsync(), "web-1", "new");
        Assert.Equal(("id", true), (GetNodeId(reinstalled), reinstalled.IsReplacement));
    }

    [Fact]
    public async Task A_host_that_was_revoked_while_the_clock_was_ahead_can_join_with_a_new_token()
    {
        using var first = await JoinAsync(_token, "web-1", "id");
        await _seed.Store.UpdateAsync(registry => registry.RevokeCertificates("web-1", _time.GetUtcNow().AddDays(200)));

        await AssertRejectedAsync("was revoked", JoinAsync(_token, "web-1", "id", first));
        using var second = await JoinAsync(await _seed.CreateTokenAsync(), "web-1", "id", first);
        Assert.Equal("id", GetNodeId(second));
    }

    [Fact]
    public async Task Repeated_rejections_are_audited_once_and_do_not_block_the_address()
    {
        var revoked = await CreateTokenAsync("web-*");
        await _seed.Store.UpdateAsync(registry => registry.RevokeToken(revoked.Id, _time.GetUtcNow()));
        for (var i = 0; i <= AttemptLimiter.MaxFailuresPerMinute; i++)
        {
            await AssertRejectedAsync(
                "has been revoked; create a new one with `clustermonitor node add --ephemeral", JoinAsync(revoked, "web-1", "id"));
            await AssertRejectedAsync("token", JoinAsync(JoinToken.Create(_token.Fingerprint), "web-1", "id"));
        }

        using var joined = await JoinAsync(_token, "web-1", "id");
        Assert.Single(_seed.AuditEntries, entry => entry.Error.Contains("has been revoked", StringComparison.Ordinal));
        Assert.Single(_seed.AuditEntries, entry => entry.Error.Contains("unknown token", StringComparison.Ordinal));
    }

    [Fact]
    public void Retired_certificates_stay_rejected_in_a_bounded_number_of_ranges_on_all_seeds()
    {
        var random = new Random(1);
        var now = _time.GetUtcNow();
        var entries = Enumerable.Range(0, 10_000)
            .Select(i => new CertificateEntry($"{i:X32}", $"web-{i}", PeerRoles.Agent, "t", now, now.AddDays(365), null, $"{i}"))
            .ToArray();
        random.Shuffle(entries);
        var standby = EnrollmentRegistry.Empty.Merge(entries);
        var registry = entries.Skip(50).Chunk(1_000).Aggregate(standby, (current, batch) => current.Retire(batch.Select(c => c.NodeId)));

        Assert.InRange(registry.Retired.Ranges.Count, 1, 51);
        Assert.Equal(entries.Take(50), entries.Where(c => !registry.IsRevoked(c.Serial)));
        Assert.Same(registry, registry.Merge(entries));
        Assert.Equal(50, standby.MergeRetired(registry.Retired.Ranges).Certificates.Count);
        Assert.Empty(registry.Prune(now.AddDays(366), TimeSpan.Zero).Retired.Ranges);
    }

    [Fact]
    public async Task A_host_that_keeps_asking_for_the_name_of_a_connected_node_replaces_it_only_after_a_revocation()
    {
        using var original = await JoinAsync(_token, "web-1", "old");
        SetState("old", AvailabilityUp);
        await AssertRepeatedlyRejectedAsync(2, "is connected", _token);
        await AssertRepeatedlyRejectedAsync(3, "name conflict", _token);
        Assert.Contains("web-1 at 127.0.0.1 cannot join: name conflict", (await WaitForProblemAsync()).Text, StringComparison.Ordinal);

        SetState("old", AvailabilityDown);
        _time.Uptime += TimeSpan.FromHours(1);
        await AssertRejectedAsync("name conflict", JoinAsync(_token, "web-1", "new"));

        await _seed.Store.UpdateAsync(registry => registry.RevokeCertificates("web-1", _time.GetUtcNow()));
        using var replacement = await JoinAsync(_token, "web-1", "new");
        Assert.Equal("old", GetNodeId(replacement));
        Assert.Empty(_seed.Store.Read().NameConflicts);
    }

    [Fact]
    public async Task Repeated_rejections_with_a_known_token_are_a_problem_until_the_host_joins()
    {
        await AssertRepeatedlyRejectedAsync(3, "unknown token", JoinToken.Create(_token.Fingerprint));
        await _seed.Store.UpdateAsync(registry => registry.RevokeToken(_token.Id, _time.GetUtcNow()));
        await AssertRepeatedlyRejectedAsync(3, "has been revoked", _token);

        var problem = await WaitForProblemAsync();
        Assert.Equal((SeedProblemKind.General, "rejected host web-1"), (problem.Kind, problem.Source));
        Assert.Single(_seed.Problems.GetAll());

        using var joined = await JoinAsync(await CreateTokenAsync("web-*"), "web-1", "new");
        await TlsTestSeed.WaitAsync(() => new[] { _seed.Problems.GetAll() }.Where(problems => problems.Count == 0));
    }

    [Fact]
    public async Task A_host_cannot_replace_the_last_node_of_another_pool()
    {
        var batch = await CreateTokenAsync("ip-*", "batch");
        using var first = await JoinAsync(await CreateTokenAsync("ip-*", "web"), "ip-1", "a");
        using var second = await JoinAsync(batch, "ip-2", "b");

        Assert.Equal(["batch", "web"], _seed.Store.Read().GetEphemeralPools().Values.Order());
        await AssertRejectedAsync("cannot replace", JoinAsync(batch, "ip-1", "c"));
    }

    [Fact]
    public async Task A_certificate_that_was_issued_after_a_backup_keeps_its_grant_and_can_be_revoked()
    {
        var backup = _seed.Store.Read();
        using var joined = await JoinAsync(await CreateTokenAsync("w?b-*", "shop"), "web-1", "id");
        await _seed.Store.UpdateAsync(_ => (backup.RevokeCertificates("dashboard", _time.GetUtcNow()).Document, true));
        await _seed.WaitForLogAsync("Revoked certificates"); // The seed has loaded the restored registry.
        var files = _seed.CreateCertificateFiles("web-1");
        LocalCertificateFile.Write(files, joined.Certificate, joined.Key, joined.CaCertificate, FileModes.OwnerFile);

        await _seed.SendHelloAsync(_seed.StartPeer(files, PeerRoles.Agent), "web-1", "id");

        var entry = await TlsTestSeed.WaitAsync(() => _seed.Store.Read().Certificates.Values.Where(c => c.NodeId == "id"));
        Assert.Equal(new FleetGrant("w?b-*", IsEphemeral: true, "shop"), entry.Fleet);
        await _seed.Store.UpdateAsync(registry => registry.RevokeCertificates("web-1", _time.GetUtcNow()));
        await _seed.WaitForMessageAsync<PeerRejected>(rejected => rejected.Reason.Contains("was revoked", StringComparison.Ordinal));
    }

    private Task<SeedProblem> WaitForProblemAsync() => TlsTestSeed.WaitAsync<SeedProblem>(_seed.Problems.GetAll);

    private async Task AssertRepeatedlyRejectedAsync(int count, string reason, JoinToken token)
    {
        for (var i = 0; i < count; i++)
        {
            _time.Uptime += TimeSpan.FromSeconds(10);
            await AssertRejectedAsync(reason, JoinAsync(token, "web-1", "new"));
        }
    }

    private static string GetNodeId(EnrollmentCredentials credentials) =>
        PeerIdentity.FromCertificate(credentials.Certificate, null).NodeId;

    private static async Task AssertRejectedAsync(string reason, Task join) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<UserError>(() => join)).Message, StringComparison.Ordinal);

    private void SetState(string nodeId, AvailabilityState state) => _seed.Nodes[nodeId] = new NodeDetail
    {
        Node = new FleetNode { NodeId = nodeId, Identity = new NodeIdentity(), Status = new NodeStatus { State = state } },
        Evidence = new Evidence { LastHeartbeatMs = _time.GetUtcNow().ToUnixTimeMilliseconds() },
    };

    private async Task<JoinToken> CreateTokenAsync(string pattern, string pool = "")
    {
        using var authority = CertificateAuthorityStore.LoadOrCreate(_seed.Folder, _seed.Time, _ => { });
        var token = JoinToken.Create(authority.Fingerprint);
        var fleet = new FleetGrant(pattern, IsEphemeral: true, pool);
        await _seed.Store.UpdateAsync(registry =>
            (registry.AddToken(token, PeerRoles.Agent, pattern, TokenEntry.UnlimitedUses, null, _time.GetUtcNow(), fleet), true));
        return token;
    }

    private Task<EnrollmentCredentials> JoinAsync(JoinToken token, string name, string nodeId, EnrollmentCredentials? previous = null)
    {
        var options = new EnrollmentOptions(_seed.Address, token, name, nodeId, PeerRoles.Agent)
        {
            AcceptsNodeId = true,
            PreviousCertificate = previous?.Certificate,
        };
        return EnrollmentClient.RunAsync(options, TimeProvider.System, CancellationToken.None);
    }

    private sealed class UptimeProvider : TimeProvider
    {
        public TimeSpan Uptime { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Uptime.Ticks;
    }
}
