using System.Security.Cryptography;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Describes the entry that is in effect for a name, without its secrets.</summary>
internal static class ConfigItemBuilder
{
    public static ConfigItem? Find(IConfigKind kind, string name, ConfigSnapshot snapshot) =>
        Find(kind, name, kind.GetFileEntries(snapshot), kind.GetProblems(snapshot), snapshot);

    public static ConfigItem? Find(
        IConfigKind kind,
        string name,
        IReadOnlyDictionary<string, HoconObject> fileEntries,
        IReadOnlyDictionary<string, string> problems,
        ConfigSnapshot snapshot)
    {
        var defaultBody = kind.DefaultEntries.TryGetValue(name, out var builtIn) ? Serialize(builtIn) : "";
        if (fileEntries.TryGetValue(name, out var block))
        {
            var body = Serialize(block);
            return new ConfigItem
            {
                Name = name,
                Body = body,
                Source = ConfigItemSource.File,
                Revision = Hash(body),
                File = block.Origin.Source,
                Line = block.Origin.Line,
                DefaultBody = defaultBody,
            };
        }

        if (snapshot.Find(kind.Name, name) is { } entry)
        {
            return new ConfigItem
            {
                Name = name,
                Body = Serialize(ConfigService.ReadBody(entry)),
                Source = ConfigItemSource.Store,
                Revision = entry.Revision.ToString(CultureInfo.InvariantCulture),
                Author = entry.Author,
                UpdatedMs = entry.UpdatedMs,
                Problem = problems.GetValueOrDefault(name, ""),
                DefaultBody = defaultBody,
            };
        }

        return builtIn is null
            ? null
            : new ConfigItem { Name = name, Body = defaultBody, Source = ConfigItemSource.Default, Revision = Hash(defaultBody) };

        string Serialize(HoconObject body) => ConfigJson.Serialize(ConfigSecrets.Redact(kind, body));

        static string Hash(string body) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(body)).AsSpan(0, 8));
    }
}
