using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Web;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class SelfSignedCertificateTests : IDisposable
{
    private readonly TemporaryFolder _temporary = new();
    private readonly ManualTimeProvider _time = new(new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly DataFolder _folder;

    public SelfSignedCertificateTests()
    {
        _folder = new DataFolder(_temporary.Path);
        Directory.CreateDirectory(_folder.SeedDirectory);
    }

    private string FilePath => Path.Combine(_folder.SeedDirectory, SelfSignedCertificateProvider.FileName);

    public void Dispose() => _temporary.Dispose();

    [Theory]
    [InlineData("web.host = \"10.0.0.9\"", "https://10.0.0.9:4080/")]
    [InlineData("web.host = \"fd00::9\"", "https://[fd00::9]:4080/")]
    [InlineData("web.host = \"0.0.0.0\", public-host = seed.example", "https://seed.example:4080/")]
    [InlineData("web { host = \"::\", address = \"https://monitor.example\" }", "https://monitor.example/")]
    public void A_public_host_gets_a_certificate_and_links(string config, string url)
    {
        var web = ReadSettings(config);

        Assert.Equal(url, WebSettings.GetExternalUrl(web, sharedUrl: ""));
        Assert.Equal("https://shared.example/", WebSettings.GetExternalUrl(web, "https://shared.example/"));
        Assert.True(GetCertificate(web.SelfSignedCertificate!, web.PublicHost).MatchesHostname(new Uri(url).IdnHost));
    }

    [Theory]
    [InlineData("web.host = \"127.0.0.1\"")]
    [InlineData("web { host = \"0.0.0.0\", proxies = [\"10.0.0.2\"] }")]
    [InlineData("web { host = \"0.0.0.0\", certificate = a.pem, key = a.key }")]
    public void Other_setups_get_neither(string config)
    {
        var web = ReadSettings(config);
        Assert.Equal((null, ""), (web.SelfSignedCertificate, WebSettings.GetExternalUrl(web, sharedUrl: "")));
    }

    [Fact]
    public void The_certificate_survives_restarts_until_it_is_renewed()
    {
        var provider = CreateProvider();
        var first = GetCertificate(provider);
        _time.Advance(TimeSpan.FromDays(690));
        Assert.Equal(first, GetCertificate(CreateProvider()));

        _time.Advance(TimeSpan.FromDays(10));
        var renewed = GetCertificate(provider);
        Assert.True(renewed.NotAfter > first.NotAfter.AddYears(1));
        Assert.Equal(renewed.GetCertHashString(new("SHA256")), provider.Fingerprint.Replace(":", "", StringComparison.Ordinal));
        Assert.Equal(renewed, GetCertificate(CreateProvider()));
        Assert.Equal(first.GetPublicKey(), renewed.GetPublicKey());
    }

    [Theory]
    [InlineData("10.0.0.10")]
    [InlineData("fe80::9%1")]
    [InlineData("Seed.Example")]
    [InlineData("bücher.example")]
    public void A_new_address_gets_one_new_certificate_with_the_same_key(string host)
    {
        List<string> messages = [];
        var provider = CreateProvider();
        provider.OnReplaced = messages.Add;
        var first = GetCertificate(provider);
        var pin = provider.PublicKeyPin;
        Assert.Empty(messages);

        var second = GetCertificate(provider, host);

        Assert.NotEqual(first, second);
        Assert.Equal(pin, provider.PublicKeyPin);
        Assert.Equal(second, GetCertificate(CreateProvider(), host));
        Assert.Contains(host, Assert.Single(messages), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-3)]
    [InlineData(1_000)]
    public void The_trusted_certificate_returns_after_the_clock_was_wrong(int offsetDays)
    {
        var trusted = GetCertificate(CreateProvider());
        var wrongClock = new ManualTimeProvider(_time.GetUtcNow().AddDays(offsetDays));

        Assert.NotEqual(trusted, GetCertificate(new SelfSignedCertificateProvider(_folder, wrongClock)));

        Assert.Equal(trusted, GetCertificate(CreateProvider()));
    }

    [Fact]
    public void Deleting_the_file_replaces_the_key()
    {
        var first = GetCertificate(CreateProvider());
        GetCertificate(CreateProvider(), "10.0.0.10");
        File.Delete(FilePath);

        Assert.NotEqual(first.GetPublicKey(), GetCertificate(CreateProvider()).GetPublicKey());
    }

    [Theory]
    [InlineData("https://10.0.0.9:4080/", true)]
    [InlineData("https://monitor.example/", false)]
    [InlineData("http://10.0.0.9:4080/", false)]
    public void Only_a_url_of_the_server_itself_has_a_pin(string url, bool hasPin)
    {
        var web = ReadSettings("web.host = \"10.0.0.9\"");
        GetCertificate(web.SelfSignedCertificate!);

        Assert.Equal(hasPin, web.GetPublicKeyPin(url).StartsWith("sha256//", StringComparison.Ordinal));
    }

    [Fact]
    public void The_certificate_cannot_issue_others()
    {
        var certificate = GetCertificate(CreateProvider());
        Assert.Equal(certificate.Subject, certificate.Issuer);
        Assert.False(certificate.Extensions.OfType<X509BasicConstraintsExtension>().Single().CertificateAuthority);
    }

    [Fact]
    public void A_damaged_file_is_replaced_but_an_unreadable_one_is_an_error()
    {
        File.WriteAllText(FilePath, "damaged");
        Assert.Equal(GetCertificate(CreateProvider()), GetCertificate(CreateProvider()));

        File.Delete(FilePath);
        Directory.CreateDirectory(FilePath);
        Assert.Contains(FilePath, Assert.Throws<UserError>(() => GetCertificate(CreateProvider())).Message, StringComparison.Ordinal);
    }

    private static X509Certificate2 GetCertificate(SelfSignedCertificateProvider provider, string host = "10.0.0.9") =>
        provider.GetCurrent(host, NullLogger.Instance).TargetCertificate;

    private SelfSignedCertificateProvider CreateProvider() => new(_folder, _time);

    private WebSettings ReadSettings(string config) => WebSettings.From(
        SettingsLoader.Load(new Dictionary<string, string>(), Hocon.HoconReader.Read($"monitor.seed {{ {config} }}", "seed.conf")),
        _folder,
        _time)!;
}
