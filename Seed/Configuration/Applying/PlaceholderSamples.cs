using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Applying;

/// <summary>Validates entries on a host that lacks their stored secrets, by replacing each placeholder with a sample value.</summary>
internal static class PlaceholderSamples
{
    private static readonly Caller Admin = new("validate", Role.Admin, "local");

    public static ConfigApplyResult Validate(ConfigService service, ApplyConfig request, ConfigSnapshot snapshot)
    {
        var sampled = new ApplyConfig { DryRun = true };
        foreach (var entry in request.Entries)
        {
            var isStored = snapshot.Find(entry.Kind, entry.Name) is not null;
            sampled.Entries.Add(isStored ? entry : new PutConfig(entry) { Body = AddSamples(entry) });
        }

        return service.Plan(sampled, snapshot, Admin).Result;
    }

    private static string AddSamples(PutConfig entry)
    {
        var body = HoconReader.Read(entry.Body, entry.Name);

        // No sample matches the certificate, so neither of the two is validated.
        if (body.Find(["tls-key"]) is HoconScalar { Text: ConfigSecrets.Placeholder })
        {
            body = body.Without("tls-cert", "tls-key");
        }

        return ConfigJson.Serialize(body.ReplaceScalars((path, value) =>
            value.Text == ConfigSecrets.Placeholder ? new HoconScalar(GetSample(entry, path), quoted: true, value.Origin) : value));
    }

    private static string GetSample(PutConfig entry, ImmutableArray<string> path) => path switch
    {
        ["websocket"] => "wss://example.com/",
        ["url" or "urls" or ScrapeTargetCatalog.UrlKey] => "https://example.com/",
        [var key] when CheckCatalog.Find(key) is { Syntax: TargetSyntax.Url } => "https://example.com/",
        ["body"] => "{}",

        // The sample differs between entries, because two push checks must not share a token.
        _ => $"{StableHash.Compute(Encoding.UTF8.GetBytes(entry.Name)):x32}",
    };
}
