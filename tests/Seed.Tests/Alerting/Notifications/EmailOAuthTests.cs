using ClusterMonitor.Seed.Alerting.Notifications.Channels;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.Tests.Configuration;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

public sealed class EmailOAuthTests : ConfigTestBase
{
    private const string Sender = "monitor@mail.test";
    private const string ClientSecret = "s3cret~value";
    private const string Email = $"type = email, server = \"127.0.0.1:587\", from = \"{Sender}\", to = \"ops@mail.test\"";
    private const string Client = "oauth-client-id = app, oauth-client-secret = \"env:SECRET\"";

    private readonly ChannelDependencies _dependencies = NotificationTestData.CreateDependencies(("SECRET", ClientSecret));

    [FactRequires(PostfixServer.Variable)]
    public async Task Delivers_to_a_real_server_with_either_mechanism_and_one_token_for_all_recipients()
    {
        foreach (var address in new[] { PostfixServer.XOAuth2Address, PostfixServer.OAuthBearerAddress })
        {
            await using var endpoint = CreateTokenEndpoint(_ => PostfixServer.CreateAccessToken(Sender, TimeSpan.FromHours(1)));
            var recipients = Enumerable.Range(0, 5).Select(_ => PostfixServer.CreateRecipient()).ToArray();

            var summary = await CreatePostfixReceiver(endpoint, address, recipients)
                .TrySendToAllAsync(NotificationTestData.Create(), _dependencies);

            Assert.All(summary.Results, result => Assert.Equal(DeliveryResult.Delivered(), result.Delivery));
            Assert.Single(endpoint.Requests);
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            while (!recipients.All(recipient => PostfixServer.ReadMailbox(recipient).Count == 1))
            {
                await timer.WaitForNextTickAsync(timeout.Token);
            }
        }
    }

    [FactRequires(PostfixServer.Variable)]
    public async Task Replaces_a_token_that_a_real_server_refuses()
    {
        await using var endpoint = CreateTokenEndpoint(
            number => PostfixServer.CreateAccessToken(Sender, TimeSpan.FromHours(number == 1 ? -1 : 1)));
        var receiver = CreatePostfixReceiver(endpoint, PostfixServer.XOAuth2Address, PostfixServer.CreateRecipient());

        var refused = await receiver.TrySendToFirstAsync(NotificationTestData.Create(), _dependencies);
        var accepted = await receiver.TrySendToFirstAsync(NotificationTestData.Create(), _dependencies);

        Assert.Equal(DeliveryOutcome.Retry, refused.Outcome);
        Assert.StartsWith("authentication failed: 535", refused.Reason, StringComparison.Ordinal);
        Assert.Equal(DeliveryResult.Delivered(), accepted);
    }

    [Fact]
    public async Task Caches_a_token_until_shortly_before_it_expires_or_until_it_is_refused()
    {
        await using var endpoint = CreateTokenEndpoint(number => $"token-{number}");
        var receiver = NotificationTestData.ParseReceiver($"{Email}, {FormatOAuth(endpoint)}, oauth-scope = smtp", _dependencies);
        var provider = ((EmailChannel)receiver.Channel).OAuth!;

        Assert.Equal("token-1", await GetTokenAsync(afterMinutes: 0));
        Assert.Equal("token-1", await GetTokenAsync(afterMinutes: 58));
        Assert.Equal("token-2", await GetTokenAsync(afterMinutes: 1));
        provider.Invalidate("token-1");
        Assert.Equal("token-2", await GetTokenAsync(afterMinutes: 0));
        provider.Invalidate("token-2");
        Assert.Equal("token-3", await GetTokenAsync(afterMinutes: 0));
        var form = endpoint.Requests[0].Form;
        Assert.Equal(
            ("client_credentials", "app", ClientSecret, "smtp"),
            (form["grant_type"], form["client_id"], form["client_secret"], form["scope"]));

        async Task<string?> GetTokenAsync(int afterMinutes)
        {
            ((ManualTimeProvider)_dependencies.Clock).Advance(TimeSpan.FromMinutes(afterMinutes));
            return (await provider.GetTokenAsync(new SecretRedactor(_dependencies.GetEnvironmentVariable), CancellationToken.None)).Token;
        }
    }

    [Theory]
    [InlineData("401 No", $$"""{"error":"invalid_client","error_description":"{{ClientSecret}} is wrong"}""", "HTTP 401: *** is wrong")]
    [InlineData("200 OK", "{}", "the response has no valid access_token; check oauth-token-url")]
    public async Task Reports_a_failed_token_request_without_the_secret(string status, string body, string reason)
    {
        await using var endpoint = FakeHttpServer.WithResponse(status, body);

        var delivery = await NotificationTestData.TrySendAsync($"{Email}, {FormatOAuth(endpoint)}", _dependencies);

        Assert.Equal((DeliveryOutcome.Retry, false), (delivery.Outcome, delivery.MayHaveArrived));
        Assert.StartsWith("failed to get an OAuth token from 127.0.0.1:", delivery.Reason, StringComparison.Ordinal);
        Assert.EndsWith(reason, delivery.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restricted_receiver_shows_only_the_status_and_the_error_code()
    {
        await using var endpoint = FakeHttpServer.WithResponse("401 No", """{"error":"invalid_client","error_description":"INNER"}""");

        var delivery = await NotificationTestData.TrySendAsync($"{Email}, {FormatOAuth(endpoint)}, restricted = on", _dependencies);

        Assert.EndsWith(": server returned HTTP 401 (invalid_client)", delivery.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Client, "oauth-token-url")]
    [InlineData("oauth-token-url = \"https://login.example/token\", oauth-client-id = app", "oauth-client-secret")]
    [InlineData($"oauth-token-url = \"http://login.example/token\", {Client}", "must be an https:// URL")]
    [InlineData($"oauth-token-url = \"https://login.example/token\", {Client}, password = \"env:SECRET\"", "cannot be combined")]
    [InlineData($"oauth-token-url = \"https://login.example/token\", {Client}, tls = none", "access token unencrypted")]
    public void Rejects_incomplete_or_unsafe_settings(string settings, string error) => Assert.Contains(
        error,
        Assert.Throws<HoconException>(() => NotificationTestData.ParseReceiver($"{Email}, {settings}")).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_changed_token_URL_requires_the_secret_again()
    {
        Put(
            "receivers",
            "mail",
            $"{Email}, oauth-token-url = \"https://a.example/token\", oauth-client-id = app, oauth-client-secret = \"{ClientSecret}\"");
        var body = Service.Get("receivers", "mail").Body;

        var error = Assert.ThrowsAny<UserError>(
            () => Put("receivers", "mail", body.Replace("a.example", "b.example", StringComparison.Ordinal)));

        Assert.DoesNotContain(ClientSecret, body, StringComparison.Ordinal);
        Assert.Contains("oauth-token-url has changed", error.Message, StringComparison.Ordinal);
    }

    private static FakeHttpServer CreateTokenEndpoint(Func<int, string> createToken) => new((_, number) =>
        ("200 OK", $$"""{"token_type":"Bearer","expires_in":3600,"access_token":"{{createToken(number)}}"}"""));

    private static string FormatOAuth(FakeHttpServer endpoint) => $"oauth-token-url = \"{endpoint.Url}/token\", {Client}";

    private Receiver CreatePostfixReceiver(FakeHttpServer endpoint, string address, params string[] recipients) =>
        NotificationTestData.ParseReceiver(
            $"type = email, server = \"{address}\", tls-ca = \"{PostfixServer.CertificateFile}\", from = \"{Sender}\", "
                + $"to = {JsonSerializer.Serialize(recipients)}, {FormatOAuth(endpoint)}",
            _dependencies);
}
