using System.Text.Json;
using ClusterMonitor.Client.Configuration;

namespace ClusterMonitor.Seed.Tests.Configuration.Applying;

/// <summary>Generates valid entries. They refer to the entries that were generated before.</summary>
internal sealed class EntryGenerator(Random random)
{
    private static readonly string[] Texts =
        ["Shop", "007", "1.10", "true", "null", "${HOME} \"x\" \\", "Größe 日本 😀", "a # b // c", "include \"x\"", "<b>=1+1</b>"];

    private readonly List<string> _receivers = [];
    private readonly List<string> _pages = [];

    public IEnumerable<(string Name, string Body)> Generate(string kind) => kind switch
    {
        "settings" =>
        [
            ("web", "address = \"https://monitor.example/\""),
            ("sign-in", "provider = \"https://id.example\", client = monitor, secret = s3cr3t-value, viewers = [staff]"),
            ("history", $"keep-raw = {random.Next(3, 9)}d"),
            ("two-factor", "required-role = none"),
        ],
        "listeners" => [("remote-agents", $"address = \"{Pick("seed.example", "https://seed.example/agents")}\"")],
        "outputs" => Repeat(_ => $"type = otlp, url = \"https://otel.example{Pick("", "/s3cr3t")}\", headers.X-Key = s3cr3t-value"),
        "users" => Repeat(_ => $"role = viewer{Pick("", ", nodes = [\"web-*\"]", ", expires = \"2090-01-01T00:00:00Z\"")}"),
        "tokens" => Repeat(_ => $"role = operator, for = {random.Next(1, 90)}d{Pick("", ", purpose = config", ", checks = [\"a*\"]")}"),
        "node-labels" => Repeat(_ => $"labels {{ site = \"New York\", rack = {random.Next(50)}, app = {Pick("1.10", "007")} }}"),
        "checks" => CheckCatalog.Types.Select(type => ($"{type.Key}.example", CreateCheck(type))),
        "applications" => Repeat(_ => $"prometheus = \"http://localhost:1/{Pick("", "?k=s3cr3t")}\", nodes = \"*\", token = s3cr3t-value"),
        "rules" => RuleCatalog.Types.Select(type => ($"my-{type.Key}", CreateRule(type.Key, [.. type.Fields])))
            .Append(("filesystem-full", "overrides { \"db-1.example\".above = 99%, \"a*\".enabled = off }")),
        "receivers" => ChannelCatalog.Types.Where(type => !type.Value.AccessesSeedHost).OrderBy(type => type.Key, StringComparer.Ordinal)
            .Select(type => (Remember(_receivers, type.Key), CreateReceiver(type.Key, type.Value))),
        "routes" => Repeat(_ => $"order = {random.Next(-5, 5)}, match.severity = critical, receivers = [{Pick([.. _receivers])}]"),
        "boards" => Repeat(_ => $"title = {Text()}, panels = [{{ title = {Text()}, query = up, max = 0.5, width = 6 }}]"),
        "walls" => Repeat(_ => $"board = {Pick("fleet", "entry-0")}, range = 90m{Pick("", ", nodes = [\"web-*\"]")}"),
        "status-pages" => [.. Repeat(CreatePage)],
        "maintenance" => Repeat(_ => $"days = sunday, reason = {Text()}{Pick("", $", public = Work, pages = [{Pick([.. _pages])}]")}"),
        "incidents" => Repeat(CreateIncident).Select((entry, index) => ($"{index + 1}", entry.Body)),
        _ => throw new ArgumentException($"Add a generator for {kind}.", nameof(kind)),
    };

    private static string Remember(List<string> names, string name)
    {
        names.Add(name);
        return name;
    }

    private static string GetReceiverValue(string type, string key) => (type, key) switch
    {
        (_, "url") => "https://hooks.example/",
        ("twilio", "account") => "AC00000000000000000000000000000000",
        ("twilio", "from" or "to") => "+4930123456",
        ("email", "from" or "to") => "ops@example.org",
        (_, "room") => "!a:b.example",
        (_, "chat") => "-100",
        _ => "example",
    };

    private IEnumerable<(string Name, string Body)> Repeat(Func<string, string> create) =>
        Enumerable.Range(0, random.Next(1, 4)).Select(index => ($"entry-{index}", create($"entry-{index}")));

    private string Pick(params string[] values) => values[random.Next(values.Length)];

    private string Text() => JsonSerializer.Serialize(Pick(Texts));

    private string CreateCheck(CheckType type)
    {
        var body = Pick([.. CatalogCoverageTests.CreateVariants([.. type.Fields])]);
        var headers = type.Settings.Any(field => field.Key == "headers") ? "headers { B = s3cr3t-value, A = b }" : "";
        return $"{body}\n{headers}\ntitle = {Text()}\n{Pick("", "enabled = off", "retries = 3", "labels { z = 1, a = web }")}";
    }

    private string CreateRule(string type, List<FieldDefinition> fields) => type switch
    {
        "metric" => $"metric = system.cpu.utilization, above = {Pick("0.5", "95%")}, text = {JsonSerializer.Serialize("CPU is high")}",
        _ => Pick([.. CatalogCoverageTests.CreateVariants(fields.FindAll(field => field.Key != RuleCatalog.TemplateKey))]),
    };

    private string CreateReceiver(string type, ChannelType channel) => string.Join(
        '\n',
        channel.Fields.Where(field => !field.IsOptional || (type, field.Key) is ("apprise", "key"))
            .Select(field => $"{field.Key} = \"{GetReceiverValue(type, field.Key)}\"")
            .Append($"type = {type}\n{Pick("", "timeout = 5s")}"));

    private string CreatePage(string name)
    {
        Remember(_pages, name);
        return $"title = {Text()}, groups {{ Web {{ Shop.check = \"http.example\", API.nodes = \"role=api\" }}, Data.DB.node = db-1 }}";
    }

    private string CreateIncident(string name) =>
        $"title = {Text()}, pages = [{Pick([.. _pages])}], services = [{Pick("", "Shop")}], updates = [{{ text = {Text()} }}]";
}
