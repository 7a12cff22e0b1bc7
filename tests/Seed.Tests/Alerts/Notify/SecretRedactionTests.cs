namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>Servers echo credentials in their errors, whole, in parts and encoded.</summary>
public sealed class SecretRedactionTests
{
    [Theory]
    [InlineData("Bearer t0ken", "t0ken")]
    [InlineData("Token token=\"0123456789\"", "0123456789")]
    [InlineData("Basic YW5uOmh1bnRlcjI=", "YW5uOmh1bnRlcjI=")]
    [InlineData("Basic YW5uOmh1bnRlcjI=", "hunter2")]
    [InlineData("first\nsecond", "first")]
    [InlineData("123456:AAF-bot-token", "AAF-bot-token")]
    [InlineData("a/b+c d=", "a%2Fb%2Bc+d%3D")]
    [InlineData("a/b+c d=", "a/b%2bc%20d%3d")]
    [InlineData("a/b+c\"d", "a\\/b\\u002Bc\\\"d")]
    [InlineData("a<b&c", "a&lt;b&amp;c")]
    public async Task An_echoed_secret_is_redacted(string secret, string echoed)
    {
        await using var server = HttpDouble.Always("401 Unauthorized", $"rejected {echoed} today");
        var world = Pages.World(("TOKEN", secret));

        var delivery = await Pages.TryAsync($"type = pagerduty, key = \"env:TOKEN\", url = \"{server.Url}\"", world);

        Assert.Equal("the server answered 401: rejected *** today", delivery.Why);
    }

    [Fact]
    public async Task The_value_of_a_query_parameter_in_a_secret_url_is_redacted()
    {
        await using var server = HttpDouble.Always("401 Unauthorized", "signature abc/def is invalid");
        var world = Pages.World(("HOOK", $"{server.Url}/hook?sig=abc%2Fdef"));

        var delivery = await Pages.TryAsync("type = teams, url = \"env:HOOK\"", world);

        Assert.EndsWith("signature *** is invalid", delivery.Why, StringComparison.Ordinal);
    }

    [Fact]
    public void The_path_of_a_mistyped_url_is_not_repeated_in_the_error()
    {
        var error = Assert.Throws<HoconException>(() => Pages.Receiver("type = webhook, url = \"htps://chat.example/hooks/t0ken\""));

        Assert.Contains("receivers.it.url is \"htps://chat.example/…\"; it must be", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("t0ken", error.Message, StringComparison.Ordinal);
    }
}
