using System.Security.Cryptography;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class EnrollmentTests : DataFolderTestBase
{
    private static readonly DateTimeOffset Now = DateTimeOffset.Parse("2026-11-21T20:00:00Z");
    private static readonly byte[] Fingerprint = SHA256.HashData("the authority"u8);

    private readonly JoinToken _token = JoinToken.Create(Fingerprint);
    private readonly string _file;

    public EnrollmentTests() => _file = Path.Combine(Folder.SeedDirectory, "enrolment.json");

    [Fact]
    public void A_token_round_trips_despite_surrounding_whitespace_and_line_breaks()
    {
        var text = _token.ToSecretString();
        foreach (var pasted in new[] { text, $" {text}\n", text.Insert(40, "\r\n  ") })
        {
            Assert.True(JoinToken.TryParse(pasted, out var read, out _));
            Assert.True(read.Fingerprint.SequenceEqual(Fingerprint));
            Assert.Equal(_token.SecretHash, read.SecretHash);
            Assert.Equal(_token.Id, read.Id);
        }

        Assert.NotEqual(text, JoinToken.Create(Fingerprint).ToSecretString());
        Assert.DoesNotContain(text[4..], _token.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_truncated_or_mistyped_token_fails_to_parse_with_a_helpful_error()
    {
        var text = _token.ToSecretString();
        for (var i = 4; i < text.Length; i++)
        {
            AssertParseFails(text[..i], "copy the entire command again");
            var mistyped = new StringBuilder(text) { [i] = text[i] == 'A' ? 'Q' : 'A' }.ToString();
            AssertParseFails(mistyped, "copy the entire command again");
        }

        AssertParseFails(text + "AAAA", "copy the entire command again");
        AssertParseFails("cm1." + new string('A', 100_000), "copy the entire command again");
        AssertParseFails("cm1.größe", "copy the entire command again");
        AssertParseFails("cm2." + text[4..], "expected the prefix \"cm1.\"");
        AssertParseFails("", "expected the prefix \"cm1.\"");

        static void AssertParseFails(string text, string expectedError)
        {
            Assert.False(JoinToken.TryParse(text, out _, out var error), text);
            Assert.Contains(expectedError, error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Merging_revocations_gives_the_same_result_in_any_order()
    {
        CertificateEntry CreateEntry(string serial, string name, string role) => new(serial, name, role, "t", Now, Now.AddDays(365), null);
        var issued = EnrollmentRegistry.Empty.AddCertificate(CreateEntry("01", "web", PeerRoles.Agent))
            .AddCertificate(CreateEntry("02", "b", PeerRoles.Seed));
        var (a, _) = issued.RevokeCertificates("web", Now);
        var (b, _) = issued.RevokeCertificates("b", Now);

        var (ab, ba) = (a.Merge(b.Certificates.Values), b.Merge(a.Certificates.Values));
        Assert.Equal(ab.Certificates, ba.Certificates);
        Assert.True(ab.IsRevoked("01") && ab.IsRevoked("02"));
        Assert.Same(ab, ab.Merge(issued.Certificates.Values));
        Assert.Equal(["b"], ab.RevokedSeedNames);
        Assert.Empty(ab.AddCertificate(CreateEntry("03", "b", PeerRoles.Seed)).RevokedSeedNames);
    }

    [Fact]
    public void Node_names_are_case_insensitive()
    {
        Assert.True(NamePattern.MatchesHost("web-*", "WEB-1"));
        Assert.False(NamePattern.Matches("web-*", "WEB-1"));
        var registry = EnrollmentRegistry.Empty.AddToken(_token, PeerRoles.Agent, "Web-*", 9, TimeSpan.FromHours(1), Now);
        Assert.Null(registry.Redeem(_token.SecretHash, "WEB-1", Now, "1").Result.ErrorMessage);

        registry = registry.AddCertificate(new("01", "web-1", PeerRoles.Agent, "t", Now, Now.AddDays(1), null, "1"));
        AssertRejected("already has a certificate", registry.Redeem(_token.SecretHash, "WEB-1", Now, "2").Result);
        Assert.Single(registry.RevokeCertificates("Web-1", Now).Revoked);
    }

    [Fact]
    public void A_token_cannot_be_redeemed_more_often_than_its_use_limit()
    {
        var registry = CreateRegistry(uses: 2);
        (registry, var first) = registry.Redeem(_token.SecretHash, "web-1", Now);
        (registry, var second) = registry.Redeem(_token.SecretHash, "web-2", Now);
        (_, var third) = registry.Redeem(_token.SecretHash, "web-3", Now);
        Assert.Null(first.ErrorMessage);
        Assert.Equal(PeerRoles.Agent, second.Token!.Role);
        AssertRejected("usage limit", third);
    }

    [Fact]
    public void A_token_is_rejected_after_expiry_or_revocation()
    {
        var registry = CreateRegistry();
        Assert.Null(registry.Redeem(_token.SecretHash, "a", Now.AddHours(1).AddTicks(-1)).Result.ErrorMessage);
        AssertRejected("expired at", registry.Redeem(_token.SecretHash, "a", Now.AddHours(1)).Result);
        var (revoked, found) = registry.RevokeToken(_token.Id, Now);
        Assert.True(found);
        AssertRejected("has been revoked", revoked.Redeem(_token.SecretHash, "a", Now).Result);
        Assert.False(registry.RevokeToken("nothing", Now).Found);
    }

    [Fact]
    public void A_secret_that_matches_only_the_token_id_is_rejected_as_unknown()
    {
        var similarHash = _token.SecretHash;
        similarHash[^1] ^= 1;
        AssertRejected("unknown token", CreateRegistry().Redeem(similarHash, "a", Now).Result);
        AssertRejected("unknown token", EnrollmentRegistry.Empty.Redeem(_token.SecretHash, "a", Now).Result);
    }

    [Fact]
    public void A_rejected_redemption_does_not_consume_a_use()
    {
        var registry = CreateRegistry(pattern: "web-*");
        var (after, refused) = registry.Redeem(_token.SecretHash, "db-1", Now);
        AssertRejected("does not match the pattern", refused);
        Assert.Same(registry, after);
        AssertRejected("the name must be", registry.Redeem(_token.SecretHash, "web-\u001b[2J", Now).Result);
        Assert.Null(after.Redeem(_token.SecretHash, "web-1", Now).Result.ErrorMessage);
    }

    [Theory]
    [InlineData("*", "anything", true)]
    [InlineData("*", "", true)]
    [InlineData("web-*", "web-1", true)]
    [InlineData("web-*", "web", false)]
    [InlineData("web-?", "web-1", true)]
    [InlineData("web-?", "web-12", false)]
    [InlineData("*-eu-*", "web-eu-1", true)]
    [InlineData("*-eu", "a-eu-eu", true)]
    [InlineData("web", "web", true)]
    [InlineData("web", "Web", false)]
    [InlineData("", "a", false)]
    public void Name_patterns_support_star_and_question_mark_wildcards(string pattern, string name, bool matches) =>
        Assert.Equal(matches, NamePattern.Matches(pattern, name));

    [Fact]
    public void A_pathological_pattern_does_not_cause_exponential_backtracking() =>
        Assert.False(NamePattern.Matches(string.Concat(Enumerable.Repeat("*a", 5_000)) + "b", new string('a', 5_000)));

    [Fact]
    public void Certificates_can_be_revoked_by_serial_number_or_name()
    {
        var registry = EnrollmentRegistry.Empty
            .AddCertificate(CreateCertificate("01", "web-1"))
            .AddCertificate(CreateCertificate("02", "web-1"))
            .AddCertificate(CreateCertificate("03", "web-2"));
        var (byName, revoked) = registry.RevokeCertificates("web-1", Now);
        Assert.Equal(["01", "02"], revoked.Select(c => c.Serial));
        Assert.True(byName.IsRevoked("01") && byName.IsRevoked("02"));
        Assert.False(byName.IsRevoked("03") || byName.IsRevoked("04"));
        Assert.Empty(byName.RevokeCertificates("web-1", Now).Revoked);
        Assert.True(registry.RevokeCertificates("03", Now).Document.IsRevoked("03"));
    }

    [Fact]
    public void Prune_removes_entries_that_expired_before_the_retention_period()
    {
        var registry = CreateRegistry().AddCertificate(CreateCertificate("01", "a"));
        Assert.Empty(registry.Prune(Now.AddDays(400), TimeSpan.FromDays(30)).Certificates);
        Assert.Empty(registry.Prune(Now.AddDays(31), TimeSpan.FromDays(30)).Tokens);
        Assert.Single(registry.Prune(Now.AddDays(31), TimeSpan.FromDays(30)).Certificates);
        Assert.Single(registry.Prune(Now.AddDays(2), TimeSpan.FromDays(30)).Tokens);
    }

    [Fact]
    public async Task The_registry_round_trips_through_its_file_without_storing_secrets()
    {
        var registry = CreateRegistry(pattern: "web-*").AddCertificate(CreateCertificate("01", "web-1")).RevokeCertificates("01", Now)
            .Document;
        Assert.True(await CreateStore().UpdateAsync(_ => (registry, true)));
        var read = CreateStore().Read();
        Assert.Equal(registry.Tokens, read.Tokens);
        Assert.Equal(registry.Certificates, read.Certificates);
        Assert.DoesNotContain(_token.ToSecretString()[50..60], await File.ReadAllTextAsync(_file), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Concurrent_updates_are_all_persisted()
    {
        var (firstStore, secondStore) = (CreateStore(), CreateStore());
        await Task.WhenAll(Enumerable.Range(10, 40).Select(i => Task.Run(() => (i % 2 == 0 ? firstStore : secondStore).UpdateAsync(
            registry => (registry.AddCertificate(CreateCertificate($"{i}", "web-1")), true)))));
        Assert.Equal(40, firstStore.Read().Certificates.Count);
        Assert.Equal(40, secondStore.Read().Certificates.Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("""{"version":2,"tokens":[],"certificates":[]}""")]
    [InlineData("""{"version":1,"tokens":null,"certificates":[]}""")]
    [InlineData("""{"version":1,"tokens":[{"id":null}],"certificates":[]}""")]
    public async Task A_corrupt_or_unsupported_file_is_rejected_and_not_modified(string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_file)!);
        await File.WriteAllTextAsync(_file, text);
        var error = Assert.Throws<UserError>(() => CreateStore().Read());
        Assert.StartsWith(_file, error.Message, StringComparison.Ordinal);
        Assert.EndsWith("`clustermonitor restore --keep-history FILE`", error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<UserError>(() => CreateStore().UpdateAsync(_ => (EnrollmentRegistry.Empty, true)));
        Assert.Equal(text, await File.ReadAllTextAsync(_file));
    }

    private EnrollmentStore CreateStore() => new(Folder, new ClockMonitor(new ManualTimeProvider(Now)));

    private static CertificateEntry CreateCertificate(string serial, string name) =>
        new(serial, name, PeerRoles.Agent, "", Now, Now.AddDays(365), null);

    private EnrollmentRegistry CreateRegistry(int uses = 1, string pattern = "*") =>
        EnrollmentRegistry.Empty.AddToken(_token, PeerRoles.Agent, pattern, uses, TimeSpan.FromHours(1), Now);

    private static void AssertRejected(string expectedError, TokenRedemptionResult result) =>
        Assert.Contains(expectedError, result.ErrorMessage, StringComparison.Ordinal);
}
