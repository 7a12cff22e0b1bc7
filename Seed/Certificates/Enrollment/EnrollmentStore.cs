using System.Text.Json.Serialization;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>Persists the enrollment registry in <c>DATA/seed/enrolment.json</c>.</summary>
internal sealed class EnrollmentStore(DataFolder folder, ClockMonitor time)
{
    public const string FileName = "enrolment.json";

    private const string RecoveryHint = "restore it from a backup with `clustermonitor restore --keep-history FILE`";

    private static readonly TimeSpan ExpiredEntryRetention = TimeSpan.FromDays(30);

    private readonly JsonFileStore<EnrollmentDocument> _file = new(
        Path.Combine(folder.SeedDirectory, FileName),
        EnrollmentJsonContext.Default.EnrollmentDocument,
        EnrollmentDocument.FromRegistry(EnrollmentRegistry.Empty),
        RecoveryHint)
    {
        LockFile = Path.Combine(folder.SeedDirectory, "enrolment.lock"),
    };

    /// <summary>Queues concurrent updates asynchronously, so that a burst of joining nodes does not block thread pool threads.</summary>
    private readonly SemaphoreSlim _updateLock = new(1);

    private volatile bool _hasFileExisted;

    public FileStamp Stamp => _file.CurrentFileStamp;

    /// <exception cref="UserError">The file is corrupt, cannot be read or has been deleted.</exception>
    public EnrollmentRegistry Read()
    {
        EnsureNotDeleted();
        return _file.Read().Registry;
    }

    /// <summary>Updates the registry. <paramref name="update"/> returns the new registry and a result for the caller.</summary>
    /// <exception cref="UserError">The file cannot be written, or acquiring the file lock timed out.</exception>
    public async Task<T> UpdateAsync<T>(Func<EnrollmentRegistry, (EnrollmentRegistry Document, T Result)> update)
    {
        EnsureNotDeleted();
        if (!PathProbe.DirectoryExists(folder.SeedDirectory))
        {
            folder.CreateSubdirectory(folder.SeedDirectory);
        }

        await _updateLock.WaitAsync().ConfigureAwait(false);
        try
        {
            return _file.Update(content =>
            {
                var (updated, result) = update(content.Registry);
                return (ReferenceEquals(updated, content.Registry)
                    ? content
                    : EnrollmentDocument.FromRegistry(updated.Prune(time.GetRetentionTime(), ExpiredEntryRetention)), result);
            });
        }
        finally
        {
            _updateLock.Release();
        }
    }

    /// <summary>Creates an empty file if there is none, so that a missing file indicates a loss after the first start.</summary>
    public async Task EnsureCreatedAsync()
    {
        if (Stamp == default)
        {
            await UpdateAsync(registry => (registry with { }, true)).ConfigureAwait(false);
        }
    }

    /// <summary>An empty registry would accept revoked certificates. The history marker is written after this file.</summary>
    private void EnsureNotDeleted()
    {
        if (Stamp != default)
        {
            _hasFileExisted = true;
        }
        else if (_hasFileExisted || PathProbe.FileExists(Path.Combine(folder.SeedDirectory, HistoryMarker.FileName)))
        {
            throw new UserError(
                $"{Path.Combine(folder.SeedDirectory, FileName)} is missing, so revoked certificates cannot be refused; {RecoveryHint}");
        }
    }
}

internal sealed record EnrollmentDocument(
    int Version,
    IReadOnlyList<TokenEntry> Tokens,
    IReadOnlyList<CertificateEntry> Certificates,
    IReadOnlyList<SerialRange>? Retired = null,
    IReadOnlyList<NameConflict>? NameConflicts = null,
    IReadOnlyDictionary<string, string>? NodeNames = null) : IVersionedDocument
{
    [JsonIgnore]
    public EnrollmentRegistry Registry => field ??= new EnrollmentRegistry(
        EnrollmentRegistry.Empty.Tokens.SetItems(Tokens.Select(t => KeyValuePair.Create(t.Id, t))),
        EnrollmentRegistry.Empty.Certificates.SetItems(Certificates.Select(c => KeyValuePair.Create(c.Serial, c))))
    {
        Retired = SerialRangeSet.Empty.Union(Retired ?? []),
        NameConflicts = NameConflicts ?? [],
        NodeNames = NodeNames ?? EnrollmentRegistry.Empty.NodeNames,
    };

    public static EnrollmentDocument FromRegistry(EnrollmentRegistry registry) => new(
        1,
        [.. registry.Tokens.Values],
        [.. registry.Certificates.Values],
        registry.Retired.Ranges,
        registry.NameConflicts,
        registry.NodeNames);
}

[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(EnrollmentDocument))]
internal sealed partial class EnrollmentJsonContext : JsonSerializerContext;
