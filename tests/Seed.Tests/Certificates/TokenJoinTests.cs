using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Links.Managed;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

/// <summary>Tests joining with a token over real sockets.</summary>
public sealed class TokenJoinTests : TrustTestBase
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Join_issues_and_records_a_certificate_with_the_name_role_and_node_id(bool useManagedTls)
    {
        var token = await Seed.CreateTokenAsync();
        using var enrolled = await Seed.JoinAsync(token, security: useManagedTls ? new ManagedCryptoProvider() : null);
        Assert.Equal("agent", enrolled.Role);
        Assert.Equal("web-1", CertificateNames.GetName(enrolled.Certificate));
        Assert.Equal("agent", CertificateNames.GetRole(enrolled.Certificate));
        Assert.Equal("id-1", PeerIdentity.FromCertificate(enrolled.Certificate, IPAddress.Loopback).NodeId);
        Assert.True(CertificateNames.IsIssuedBy(enrolled.Certificate, enrolled.CaCertificate));
        var entry = Assert.Single(Seed.Store.Read().Certificates.Values, c => c.Name == "web-1");
        Assert.Equal((enrolled.Certificate.SerialNumber, "id-1", token.Id), (entry.Serial, entry.NodeId, entry.Token));
        await Seed.WaitForLogAsync("Peer web-1 at 127.0.0.1 joined as agent");
    }

    [Fact]
    public async Task Rejects_an_unknown_expired_or_revoked_token()
    {
        using var authority = CertificateAuthorityStore.LoadOrCreate(Seed.Folder, new ClockMonitor(TimeProvider.System), _ => { });
        await AssertJoinRejectedAsync(
            JoinToken.Create(authority.Fingerprint), "unknown token; create one on this seed with `clustermonitor node add`");
        await AssertJoinRejectedAsync(await Seed.CreateTokenAsync(createdAt: DateTimeOffset.UtcNow.AddHours(-2)), "expired at");
        var token = await Seed.CreateTokenAsync();
        await Seed.Store.UpdateAsync(registry => registry.RevokeToken(token.Id, DateTimeOffset.UtcNow));
        await AssertJoinRejectedAsync(token, "has been revoked");
    }

    [Fact]
    public async Task A_single_use_token_admits_only_one_of_two_concurrent_joins()
    {
        var token = await Seed.CreateTokenAsync();
        var errors = await Task.WhenAll(TryJoinAsync("web-1", "id-1"), TryJoinAsync("web-2", "id-2"));
        Assert.Single(errors, text => text is null);
        Assert.Contains("has reached its usage limit (1)", errors.Single(text => text is not null), StringComparison.Ordinal);

        async Task<string?> TryJoinAsync(string name, string id)
        {
            try
            {
                using var enrolled = await Seed.JoinAsync(token, name, id);
                return null;
            }
            catch (UserError e)
            {
                return e.Message;
            }
        }
    }

    [Fact]
    public async Task Rejects_a_name_or_node_id_that_belongs_to_another_node()
    {
        using (await Seed.JoinAsync(await Seed.CreateTokenAsync()))
        {
            var token = await Seed.CreateTokenAsync();
            await AssertJoinRejectedAsync(token, "first run `clustermonitor cert revoke web-1`", nodeId: "id-2");
            await AssertJoinRejectedAsync(token, "first run `clustermonitor cert revoke web-1`", name: "web-2");
            await Seed.Store.UpdateAsync(registry => registry.RevokeCertificates("web-1", DateTimeOffset.UtcNow));
            using var rejoined = await Seed.JoinAsync(token);
        }
    }

    [Fact]
    public async Task Rejects_a_token_issued_for_a_different_role()
    {
        await AssertJoinRejectedAsync(await Seed.CreateTokenAsync(PeerRoles.Dashboard), "is only valid for the dashboard role");
        var agentToken = await Seed.CreateTokenAsync();
        var e = await Assert.ThrowsAsync<UserError>(() => Seed.JoinAsync(agentToken, role: PeerRoles.Dashboard));
        Assert.Contains("is only valid for the agent role", e.Message, StringComparison.Ordinal);
        using var enrolledOperator = await Seed.JoinAsync(await Seed.CreateTokenAsync(PeerRoles.Operator), "ada", "", PeerRoles.Dashboard);
        Assert.Equal("operator", enrolledOperator.Role);
    }

    [Theory]
    [InlineData(-24)]
    [InlineData(24)]
    public async Task Clock_skew_of_one_day_is_reported_without_consuming_the_token(int hours)
    {
        var token = await Seed.CreateTokenAsync();
        var e = await Assert.ThrowsAsync<UserError>(() => Seed.JoinAsync(token, clock: new SkewedTimeProvider(TimeSpan.FromHours(hours))));
        Assert.Contains("clock skew is too large: the client time is", e.Message, StringComparison.Ordinal);
        Assert.Contains("correct the clock and retry", e.Message, StringComparison.Ordinal);
        await Seed.WaitForLogAsync("clock skew is too large: the client time is");
        using var enrolled = await Seed.JoinAsync(token);
    }

    [Fact]
    [LinuxOnly]
    public async Task An_unwritable_data_directory_is_detected_before_the_token_is_consumed()
    {
        var token = await Seed.CreateTokenAsync();
        var (code, error) = await TestCli.RunAgentAsync(
            "join",
            Seed.Address.ToString(),
            "--token",
            token.ToSecretString(),
            "--data",
            "/proc/no-such-folder",
            "--name",
            "web-1",
            "--no-run");
        Assert.Equal(ExitCodes.Failure, code);
        Assert.StartsWith("clustermonitor: cannot write to /proc/no-such-folder", error, StringComparison.Ordinal);
        Assert.Single(error.Trim().Split('\n'));
        Assert.Equal(0, Seed.Store.Read().Tokens[token.Id].Used);
    }

    [Fact]
    public async Task Repeating_the_join_command_succeeds_without_redeeming_the_token_again()
    {
        var token = await Seed.CreateTokenAsync();
        var data = Path.Combine(Path.GetDirectoryName(Seed.Folder.Path)!, "m2");
        foreach (var expectedOutput in new[] { "joined as web-1", "has already joined this cluster" })
        {
            var (code, error) = await TestCli.RunAgentAsync(
                "join",
                $"{Seed.Address}",
                "--token",
                token.ToSecretString(),
                "--data",
                data,
                "--name",
                "web-1",
                "--label",
                "rack=b2",
                "--no-run");
            Assert.True(code == ExitCodes.Success, error);
            Assert.Contains(expectedOutput, error, StringComparison.Ordinal);
        }

        var folder = new DataFolder(data);
        Assert.False(FileModes.IsMorePermissiveThan(folder.GetJoinedAgentCertificate("web-1").Certificate, FileModes.OwnerFile));
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_DATA"] = data }, Hocon.HoconObject.Empty);
        var options = ClusterMonitor.NodeAgent.Host.AgentOptions.FromSettings(settings, "other-host");
        Assert.Equal("web-1", options.Name);
        Assert.Equal([Seed.Address], options.Seeds);
        Assert.Equal("b2", options.Labels["rack"]);
    }

    [Fact]
    public async Task Rate_limits_an_address_after_repeated_rejections()
    {
        using var authority = CertificateAuthorityStore.LoadOrCreate(Seed.Folder, new ClockMonitor(TimeProvider.System), _ => { });
        var unknownToken = JoinToken.Create(authority.Fingerprint);
        string text = "";
        for (var i = 0; i < 30 && !text.Contains("retry in one minute", StringComparison.Ordinal); i++)
        {
            text = (await Assert.ThrowsAsync<UserError>(() => Seed.JoinAsync(unknownToken))).Message;
        }

        Assert.Contains("too many failed attempts from this address", text, StringComparison.Ordinal);
        await Seed.WaitForMessageAsync<PeerRejected>(r => r.Reason.Contains("unknown token", StringComparison.Ordinal));
        Assert.Single(
            Seed.ReceivedMessages.OfType<PeerRejected>(), r => r.Reason.Contains("unknown token", StringComparison.Ordinal));
    }

    /// <summary>Asserts that the join fails with a single-line error on both sides, raises an event and issues no certificate.</summary>
    private async Task AssertJoinRejectedAsync(JoinToken token, string reason, string name = "web-1", string nodeId = "id-1")
    {
        var certificateCount = Seed.Store.Read().Certificates.Count;
        var e = await Assert.ThrowsAsync<UserError>(() => Seed.JoinAsync(token, name, nodeId));
        Assert.StartsWith($"failed to join via seed {Seed.Address}: the seed rejected the request: ", e.Message, StringComparison.Ordinal);
        Assert.Contains(reason, e.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', e.Message);
        await Seed.WaitForLogAsync(reason);
        var rejection = await Seed.WaitForMessageAsync<PeerRejected>(r => r.Reason.Contains(reason, StringComparison.Ordinal));
        Assert.Equal("join request from 127.0.0.1", rejection.Peer);
        Assert.Equal(certificateCount, Seed.Store.Read().Certificates.Count);
    }
}
