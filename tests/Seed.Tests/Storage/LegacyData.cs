using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>A copy of a recorded data directory for a seed that uses the system clock.</summary>
internal sealed class LegacyData : IDisposable
{
    private readonly TemporaryFolder _root = new();

    public LegacyData(string name)
    {
        using (var file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Fixtures", name)))
        using (var decompressed = new GZipStream(file, CompressionMode.Decompress))
        {
            TarFile.ExtractToDirectory(decompressed, _root.Path, overwriteFiles: false);
        }

        // The recorded receiver no longer exists, and the recorded credentials would expire after a month.
        File.Delete(Folder.RulesFile);
        if (File.Exists(WebJsonPath))
        {
            var document = JsonNode.Parse(File.ReadAllText(WebJsonPath))!;
            foreach (var guest in document["guests"]!.AsArray())
            {
                guest!["until"] = TimeProvider.System.GetUtcNow().AddDays(1);
            }

            File.WriteAllText(WebJsonPath, document.ToJsonString());
        }
    }

    public DataFolder Folder => new(_root.File("seed"));

    public string WebJsonPath => Path.Combine(Folder.SeedDirectory, "web.json");

    public string ReadSecret(string name) => (string)JsonNode.Parse(File.ReadAllText(_root.File("expected/secrets.json")))![name]!;

    public void Dispose() => _root.Dispose();
}
