using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Tests.Configuration;
using Google.Protobuf;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class CheckOptionsTests : ConfigTestBase
{
    private const string Http = "http = \"https://shop.example/\"\n";

    [Theory]
    [InlineData("status = \"200-299\"", """{ "statusRanges": [{ "min": 200, "max": 299 }] }""")]
    [InlineData("status = [200 to 299, 301]", """{ "statuses": [301], "statusRanges": [{ "min": 200, "max": 299 }] }""")]
    [InlineData("status = \"200-299, 301\"", """{ "statuses": [301], "statusRanges": [{ "min": 200, "max": 299 }] }""")]
    [InlineData(
        """json = ["$.a[0]", "$['b']", "$c"]""",
        """{ "jsonComparisons": [{ "path": "a[0]" }, { "path": "['b']" }, { "path": "$c" }] }""")]
    [InlineData("body = \"a\\nb\"", """{ "body": "a\nb" }""")]
    [InlineData("content-type = text/xml", """{ "contentType": "text/xml" }""")]
    [InlineData("not-text = Fatal", """{ "notText": "Fatal" }""")]
    [InlineData("regex = \"a+\"", """{ "regex": "a+" }""")]
    [InlineData("not-regex = \"a+\"", """{ "notRegex": "a+" }""")]
    [InlineData("user = alice", """{ "user": "alice" }""")]
    [InlineData("password = secret", """{ "password": "secret" }""")]
    [InlineData("follow-redirects = off", """{ "disableRedirects": true }""")]
    [InlineData("json { path = a, op = \"=\", value = \"\" }", """{ "jsonComparisons": [{ "path": "a", "operator": "=" }] }""")]
    [InlineData(
        "json = [{ path = a }, { path = b, op = \"<=\", value = 5 }]",
        """{ "jsonComparisons": [{ "path": "a" }, { "path": "b", "operator": "<=", "value": "5" }] }""")]
    [InlineData(
        """json = ["a['x = y']>=5", "b != \" c\""]""",
        """
        { "jsonComparisons": [{ "path": "a['x = y']", "operator": ">=", "value": "5" }, { "path": "b", "operator": "!=", "value": " c" }] }
        """)]
    public void Http_option_is_read(string option, string expected)
    {
        var task = Read(Http + option);
        Assert.Equal(JsonParser.Default.Parse<HttpOptions>(expected), task.Http);
    }

    [Theory]
    [InlineData("json { path = status, value = ok }")]
    [InlineData("json { path = \"$.status\", value = ok }")]
    [InlineData("json = [{ path = status, op = \"=\", value = ok }]")]
    [InlineData("json = \"status == ok\", follow-redirects = on, status = [200, 301], tls-skip-verify = on")]
    public void Single_json_equality_is_sent_as_a_path_and_a_value(string option)
    {
        var task = Read(Http + option);
        Assert.Equal(("status", "ok"), (task.Http.JsonPath, task.Http.JsonValue));
    }

    [Theory]
    [InlineData("smtp = a.example", "a.example:25", TlsMode.StartTls)]
    [InlineData("smtp = \"a.example:465\"", "a.example:465", TlsMode.Implicit)]
    [InlineData("tls = none, smtp = a.example", "a.example:25", TlsMode.None)]
    [InlineData("imap = \"a.example:993\"", "a.example:993", TlsMode.Implicit)]
    [InlineData("imap = a.example, tls = implicit", "a.example:143", TlsMode.Implicit)]
    [InlineData("grpc = a.example", "a.example:443", TlsMode.Implicit)]
    [InlineData("grpc = \"a.example:50051\", tls = none", "a.example:50051", TlsMode.None)]
    public void Tls_mode_defaults_to_an_encrypted_connection(string body, string target, TlsMode mode)
    {
        var task = Read(body);
        Assert.Equal((target, mode, 14), (task.Target, task.TlsMode, task.DefaultExpiryDays));
    }

    [Fact]
    public void Reads_the_switches_of_an_http_check()
    {
        var task = Read(Http + "kuma-compatible = on, tls-insecure = on");
        Assert.Equal((true, true), (task.Http.KumaCompatible, task.Tls.Insecure));
    }

    [Fact]
    public void Reads_the_options_of_other_types()
    {
        Assert.Equal("PING\r\n\\n\\d", Read("""tcp = "a:1", send = "PING\\r\\n\\\\n\\d" """).Exchange.Send);
        Assert.Equal(@"a\n", Read("""websocket = "wss://a/", send = "a\\n" """).Exchange.Send);
        Assert.Equal("00FFC3BC", Convert.ToHexString(Read("""tcp = "a:1", send = "\\x00\\xffü" """).Exchange.SendBytes.Span));
        Assert.Equal("GET", Read(Http + "method = \" get \"").Http.Method);
        Assert.Equal(500, Read("ntp = a, max-offset = 500ms").MaxOffsetMs);
        var domain = Read("domain = \"München.Example\"");
        Assert.Equal(("xn--mnchen-3ya.example", 30, true), (domain.Target, domain.Domain.MinDaysValid, domain.AllowWarnings));
        Assert.Equal(CheckKind.Websocket, CheckReader.Read(Parse("feed = \"wss://a.example/\"")).Single().Task.Kind);
    }

    [Theory]
    [InlineData(Http + "status = \"299-200\"", "HTTP status codes such as")]
    [InlineData(Http + "status = \"200-1000\"", "HTTP status codes such as")]
    [InlineData(Http + "regex = \"(a\"", "regex is not a valid regular expression")]
    [InlineData(Http + "not-regex = \"(?=a)b\"", "cannot be matched in linear time")]
    [InlineData(Http + "regex = \"(a{1000}){1000}\"", "cannot be matched in linear time")]
    [InlineData(Http + "json = \"a < ok\"", "invalid comparison")]
    [InlineData(Http + "json = \"a => 1\"", "invalid comparison")]
    [InlineData(Http + "json = \"a contains b\"", "invalid comparison")]
    [InlineData(Http + "json = \"a =\"", "invalid comparison")]
    [InlineData(Http + "json { path = a, op = \"!=\" }", "missing key \"value\"")]
    [InlineData(Http + "json = [{ path = a, op = \">\", value = NaN }]", "must be a number")]
    [InlineData(Http + "json = \"len(a) = many\"", "invalid comparison")]
    [InlineData(Http + "json = \"has(a) = no\"", "invalid comparison")]
    [InlineData(Http + "method = \"GET /\"", "an HTTP method")]
    [InlineData(Http + "content-type = json", "must be a media type")]
    [InlineData(Http + "user = a, headers { authorization = b }", "cannot be combined with an Authorization header")]
    [InlineData(Http + "tls-ca = /etc/ca.pem", "not a file name")]
    [InlineData(Http + "tls-key = a", "missing key \"tls-cert\"")]
    [InlineData(Http + "tls = none", "http and tls are mutually exclusive")]
    [InlineData("smtp = a, imap = a, tls = none", "smtp and imap are mutually exclusive")]
    [InlineData("smtp = a, tls = on", "expected \"starttls\", \"implicit\" or \"none\"")]
    [InlineData("dns = a, ip-family = ipv6", "requires \"server\"")]
    [InlineData("websocket = \"https://a/\"", "wss://")]
    [InlineData("domain = 10.0.0.1", "must be a registered domain")]
    public void Rejects_invalid_options(string body, string expected) =>
        Assert.Contains(expected, Assert.Throws<HoconException>(() => Read(body)).Message, StringComparison.Ordinal);

    [Fact]
    [LinuxOnly]
    public void Client_certificate_requires_its_own_key()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var otherKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        var (pem, keyPem) = (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());

        Assert.Equal(pem, Read($"{Http}tls-ca = \"\"\"{pem}\"\"\"").Tls.CaPem);
        Assert.Equal(pem, ReadPair(pem, keyPem).Tls.CertificatePem);
        Assert.Contains("must be the unencrypted", GetError(pem, otherKey.ExportPkcs8PrivateKeyPem()), StringComparison.Ordinal);
        Assert.Contains("must not contain a private key", GetError($"{pem}\n{keyPem}", keyPem), StringComparison.Ordinal);

        static CheckTask ReadPair(string pem, string key) => Read($"{Http}tls-cert = \"\"\"{pem}\"\"\"\ntls-key = \"\"\"{key}\"\"\"");
        static string GetError(string pem, string key) => Assert.Throws<HoconException>(() => ReadPair(pem, key)).Message;
    }

    [Theory]
    [InlineData("tls-ca = other", "tls-ca")]
    [InlineData("headers { host = other.example }", "headers.Host")]
    [InlineData("headers { Accept = other }, follow-redirects = off", null)]
    public void Secrets_are_bound_to_the_ca_and_the_host_header(string change, string? key) =>
        Assert.Equal(key, ConfigSecrets.FindChangedDestinationKey(Service.FindKind("checks")!, Parse(Http + change), Parse(Http)));

    private static HoconObject Parse(string text) => HoconReader.Read(text, "checks.conf");

    private static CheckTask Read(string body) => CheckReader.Read("shop", Parse(body))!.Task;
}
