using System.Security.Cryptography;
using System.Text.Json;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Imports <c>DATA/seed/incidents.json</c>, which held the incidents in data formats 1 and 2. The file is not modified.</summary>
internal sealed class LegacyIncidentsFile(DataFolder folder)
{
    private const string RecoveryHint = "repair the file to import its incidents, or remove it and post them again";

    private readonly string _path = Path.Combine(folder.SeedDirectory, "incidents.json");

    /// <exception cref="UserError">The file is corrupt or cannot be read.</exception>
    public IncidentsDocument Read()
    {
        var document = new JsonFileStore<IncidentsDocument>(
            _path, IncidentsJsonContext.Default.IncidentsDocument, IncidentsDocument.Empty, RecoveryHint).Read();

        // The deserializer does not check the nullability of list items.
        return document.Incidents.All(i => i is { Id: > 0 } && i.Updates.All(u => u is not null) && i.Components.All(s => s is not null))
            ? document
            : throw new UserError($"{_path} is corrupt (invalid incident); {RecoveryHint}");
    }

    /// <returns>A message that lists the incidents whose number changed, or null if there are none.</returns>
    /// <exception cref="UserError">The file is corrupt or cannot be read, or the database cannot be written.</exception>
    public string? ImportInto(IncidentStore store)
    {
        if (!PathProbe.FileExists(_path))
        {
            return null;
        }

        // Derive the marker from the file contents because CLI commands do not know the seed name.
        var document = Read();
        var hash = SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(document, IncidentsJsonContext.Default.IncidentsDocument));
        return store.Import(document, $"imported-incidents@{Convert.ToHexStringLower(hash, 0, 16)}") is { Count: > 0 } renumbered
            ? $"Renumbered the incidents from {_path} to avoid conflicts with other seeds: "
                + string.Join(", ", renumbered.Select(r => $"{r.OldId} is now {r.NewId}"))
            : null;
    }
}
