namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class VersionProberTests
{
    [Theory]
    [InlineData("2.4.1", "", "", CheckOutcome.Passed, "2.4.1 is the latest version")]
    [InlineData("2.4", "", "", CheckOutcome.Passed, "version 2.4.1 is available; running 2.4")]
    [InlineData("v2.10", "", "", CheckOutcome.Passed, "2.10 is the latest version")]
    [InlineData("2.4.1", "stable", "", CheckOutcome.Passed, "version 3.0 is available; running 2.4.1")]
    [InlineData("2.4.1", "", "tag", CheckOutcome.Passed, "version 15 is available; running 2.4.1")]
    [InlineData("2.4.1", "", "none", CheckOutcome.NotRun, "JSON path none not found in the response body")]
    [InlineData("new", "", "", CheckOutcome.NotRun, "invalid current version \"new\": must contain a version number")]
    [InlineData("2.4.1", "", "next", CheckOutcome.Passed, "2.4.1 is the latest stable version; prerelease 3.1.0-rc.2 is available")]
    [InlineData("3.1.0-rc1", "", "next", CheckOutcome.Passed, "version 3.1.0-rc.2 is available; running 3.1.0-rc1")]
    [InlineData("3.0-beta", "stable", "", CheckOutcome.Passed, "version 3.0 is available; running 3.0-beta")]
    [InlineData("3.0", "tag", "", CheckOutcome.Passed, "3.0 is the latest version")]
    public async Task Compares_the_published_version_with_the_current_version(
        string currentVersion, string text, string path, CheckOutcome outcome, string reason)
    {
        const string Body = """{"beta":"v2.4.1","stable":"v3.0","tag":"release-15","next":"v3.1.0-rc.2","last":"v3.0"}""";
        await using var server = LoopbackServer.RespondWith(_ => $"HTTP/1.1 200 OK\r\nContent-Length: {Body.Length}\r\n\r\n{Body}");
        var task = ProbeHelpers.CreateHttpTask(server.Url, e => (e.Text, e.JsonPath) = (text, path));
        (task.Kind, task.Version) = (CheckKind.Version, currentVersion);

        var result = await ProbeHelpers.ProbeAsync(task).AssertOutcomeAsync(outcome, reason);

        Assert.Equal(reason.StartsWith("version ", StringComparison.Ordinal) ? CheckWarningKind.Version : null, result.Warning?.Kind);
    }

    [Theory]
    [InlineData("1.2.3", "1.2.3", 0)]
    [InlineData("1.2", "1.2.0", 0)]
    [InlineData("1.10", "1.9", 1)]
    [InlineData("2", "10", -1)]
    [InlineData("2.0.0-rc.1", "2.0.0", -1)]
    [InlineData("2.0.0-rc.1", "1.9.9", 1)]
    [InlineData("2.0.0-rc10", "2.0.0-rc2", 1)]
    [InlineData("2.0.0+build.5", "2.0.0", 0)]
    public void Compare_orders_versions_numerically(string left, string right, int expectedSign)
    {
        Assert.Equal(expectedSign, Math.Sign(VersionProber.CompareVersions(left, right)));
        Assert.Equal(-expectedSign, Math.Sign(VersionProber.CompareVersions(right, left)));
    }

    [Fact]
    public void Prerelease_versions_follow_SemVer_precedence()
    {
        string[] sortedVersions =
        [
            "1.0.0-0.3.7", "1.0.0-alpha", "1.0.0-alpha.1", "1.0.0-alpha.beta", "1.0.0-beta", "1.0.0-beta.2", "1.0.0-beta.11", "1.0.0-rc.1",
            "1.0.0",
        ];
        Assert.Equal(sortedVersions, sortedVersions.Reverse().Order(Comparer<string>.Create(VersionProber.CompareVersions)));
    }

    [Theory]
    [InlineData("nginx/1.25.3 (Ubuntu)", "1.25.3")]
    [InlineData("12", "12")]
    [InlineData("release v2.0.0-rc.1 (old)", "2.0.0-rc.1")]
    [InlineData("2.0.0b3", "2.0.0b3")]
    [InlineData("image 1.25.3-alpine", "1.25.3")]
    [InlineData("app-1.25.3-2.tar.gz", "1.25.3")]
    [InlineData("OpenSSL 1.1.1a", "1.1.1")]
    [InlineData("no number", null)]
    [InlineData("1 and 2", null)]
    public void Find_extracts_a_version_from_text(string text, string? expected) =>
        Assert.Equal(expected, VersionProber.ExtractVersion(text));
}
