namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class RequestSecretRedactorTests
{
    private const string Token = "0123456789abcdefghijklmnopqrstuvwxyz0123456789";

    [Theory]
    [InlineData($"401 Unknown token {Token}", "status 401 Unknown token ***")]
    [InlineData(
        $"302 Found\r\nLocation: app://sign-in/again?token={Token}", "invalid redirect location \"app://sign-in/again?***\"")]
    [InlineData("406 No application/json", "status 406 No application/json")]
    public async Task Credentials_echoed_by_the_server_are_redacted(string status, string reason)
    {
        await using var server = LoopbackServer.RespondWith(_ => $"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n");

        await ProbeHelpers
            .ProbeHttpAsync(server.Url, e => (e.Headers["Authorization"], e.Headers["Accept"]) = ($"Bearer {Token}", "application/json"))
            .AssertFailedAsync(reason);
    }

    public static TheoryData<CheckKind> Kinds => [.. Enum.GetValues<CheckKind>()];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_query_parameter_echoed_by_the_server_is_redacted(CheckKind kind)
    {
        var task = new CheckTask { Kind = kind, Target = "http://web.test/?view=status&k=hunter22" };
        Assert.Equal("status 404 no page /?***&***", RequestSecretRedactor.Redact("status 404 no page /?view=status&k=hunter22", task));
    }

    [Theory]
    [InlineData("status 401 wrong password hunter22", "status 401 wrong password ***")]
    [InlineData("status 401 YWxpY2U6aHVudGVyMjI=", "status 401 ***")]
    [InlineData($"status 400 bad key {Token}", "status 400 bad key ***")]
    public void Password_and_credentials_in_the_body_are_redacted(string reason, string expected)
    {
        var task = ProbeHelpers.CreateHttpTask("http://web.test/", http =>
            (http.User, http.Password, http.Body) = ("alice", "hunter22", $$"""{"query": "status", "apiKey": "{{Token}}"}"""));
        Assert.Equal(expected, RequestSecretRedactor.Redact(reason, task));
    }
}
