using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Configuration.Mirroring;

/// <param name="Name">The name that identifies the file on all seeds.</param>
/// <param name="Validate">Throws <see cref="HoconException"/> if the file is invalid.</param>
internal sealed record MirroredFile(string Name, string Path, Action Validate);

/// <summary>Synchronizes a user-edited config file across all seeds through the store. Not thread-safe.</summary>
internal sealed class FileMirror(
    MirroredFile file, DataFolder folder, ConfigStore store, Func<string, string?> environment, ILogger logger)
{
    public const string Kind = SharedFile.Kind;

    private const string RejectedSuffix = ".rejected";

    private readonly JsonFileStore<MirrorState> _state = new(
        Path.Combine(folder.SeedDirectory, $"{file.Name}.synced"),
        MirrorJsonContext.Default.MirrorState,
        new MirrorState(null, null),
        "delete the file");

    private IReadOnlyList<string> _paths = [file.Path];
    private IReadOnlyList<FileStamp>? _lastStamps;
    private (IReadOnlyList<FileStamp> Stamps, ConfigEntry? Entry, ConfigSnapshot Snapshot)? _reconciled;
    private IReadOnlyList<Secret> _failedSecrets = [];
    private string? _error;

    /// <summary>Gets the error in the local file, or null if the file is valid.</summary>
    public string? ValidationError { get; private set; }

    private string FullPath => Path.GetFullPath(file.Path);

    /// <summary>Returns the problems that would make this seed behave differently from the others after a failover.</summary>
    public IEnumerable<string> GetProblems()
    {
        var conflict = FindRejectedFiles() is { Count: > 0 } rejected
            ? $"a local change to {file.Name} conflicted with another seed's version; merge and delete {string.Join(", ", rejected)}"
            : null;

        return _failedSecrets.Select(GetSecretError).Prepend(conflict).Prepend(_error).OfType<string>();
    }

    /// <summary>Reconciles the file with the store if either has changed.</summary>
    public void Poll(MirrorSeed seed)
    {
        // Editors may truncate or rename a file before writing it, so wait until two consecutive polls see the same state.
        var stamps = GetStamps();
        var isStable = (_lastStamps?.SequenceEqual(stamps) ?? true) && !stamps.Contains(GuardedFile.UnknownStamp);
        _lastStamps = stamps;
        var snapshot = store.Current;
        var entry = snapshot.Find(Kind, file.Name);

        // Any stored change can make an invalid file valid, for example by adding a receiver that a route names.
        if (!isStable || (_reconciled is { } last && last.Entry == entry && last.Stamps.SequenceEqual(stamps)
            && (_error is null || last.Snapshot == snapshot)))
        {
            return;
        }

        try
        {
            _error = ValidationError = null;
            _reconciled = null;
            if (Reconcile(entry, seed, stamps))
            {
                _reconciled = (stamps, entry, snapshot);
            }
        }
        catch (HoconException e)
        {
            _error = ValidationError = $"{file.Name} is invalid: {e.Message}";
            _reconciled = (stamps, entry, snapshot);
        }
        catch (Exception e) when (e is UserError or IOException or UnauthorizedAccessException or JsonException)
        {
            _error = $"cannot synchronize {file.Path} with the other seeds: "
                + (ControlDatabaseFile.IsDiskFull(e) ? "the disk is full" : e.Message);
        }
    }

    /// <returns>True if the file and the store are in sync; false if either was modified by this call or by another writer.</returns>
    private bool Reconcile(ConfigEntry? entry, MirrorSeed seed, IReadOnlyList<FileStamp> stamps)
    {
        var local = FileBundle.Read(file.Path, environment, out var secrets);
        _failedSecrets = [.. secrets.Where(secret => GetSecretError(secret) is not null)];
        var (sharedBundle, shared) = entry is null ? default : Parse(entry);
        if (!GetStamps().SequenceEqual(stamps))
        {
            return false;
        }

        _paths = [.. (local?.GetPaths(file.Path) ?? [file.Path]).Union(secrets.Select(s => s.FilePath).OfType<string>())];
        var state = _state.Read();
        var (synced, syncedLocalHash) = state;

        // If the file was restored or moved to another directory, do not treat references to the old directory as a local edit.
        if (state.Path is { } previousPath && previousPath != FullPath)
        {
            var isUnchanged = FileBundle.Read(file.Path, environment, out _, previousPath)?.Hash == syncedLocalHash;
            if (isUnchanged)
            {
                syncedLocalHash = local?.Hash;
            }

            SaveState(synced, syncedLocalHash);
        }

        switch (MirrorPolicy.Decide(local is not null && local.Hash == syncedLocalHash ? synced?.Hash : local?.Hash, synced, shared, seed))
        {
            case MirrorAction.None:
                if (synced?.Revision != shared?.Revision)
                {
                    SaveState(shared, local?.Hash);
                }

                // A file that is valid on the seed that published it can still be invalid here, for example if an include is missing.
                file.Validate();
                return true;
            case MirrorAction.Publish:
                Publish(local, entry, shared, seed);
                return false;
            case var action:
                if (action == MirrorAction.Reject && !local!.Files.Values.All(string.IsNullOrWhiteSpace))
                {
                    local.Write(file.Path, GetRejectedSuffix(local));
                }

                sharedBundle!.Write(file.Path);
                SaveState(shared, FileBundle.Read(file.Path, environment, out _)?.Hash);
                logger.LogInformation("Updated {File} to the version published by seed {Seed}", file.Path, shared!.Author);
                return false;
        }
    }

    private void Publish(FileBundle? local, ConfigEntry? expected, FileVersion? replaced, MirrorSeed seed)
    {
        file.Validate();
        string? body = null;
        if (local is not null)
        {
            // If this seed has never synchronized the file, record no ancestors, so that the author of the replaced version saves a copy.
            ImmutableArray<string> ancestors = replaced is null || _state.Read().Synced is null
                ? []
                : [.. replaced.Ancestors.Prepend(replaced.Hash).Take(MirrorPolicy.MaxAncestors)];
            body = new SharedFile(local.Files, ancestors).Serialize();
        }

        var published = store
            .Update(seed.Name, snapshot => snapshot.Find(Kind, file.Name) == expected ? [new ConfigChange(Kind, file.Name, body)] : [])
            .Find(Kind, file.Name);
        if (published?.Body == body)
        {
            SaveState(published is null ? null : Parse(published).Version, local?.Hash);
        }
    }

    private static (FileBundle Bundle, FileVersion Version) Parse(ConfigEntry entry)
    {
        var shared = SharedFile.Parse(entry);
        var bundle = new FileBundle(shared.Files);
        return (bundle, new FileVersion(bundle.Hash, entry.Revision, entry.Author, shared.Ancestors));
    }

    private void SaveState(FileVersion? version, string? localHash) => _state.Update(
        _ => (new MirrorState(version is null ? null : version with { Ancestors = [] }, localHash) { Path = FullPath }, true));

    private string GetRejectedSuffix(FileBundle local) => Enumerable.Range(0, int.MaxValue)
        .Select(number => number == 0 ? RejectedSuffix : $"{RejectedSuffix}.{number}")
        .First(suffix => !local.WouldOverwrite(file.Path, suffix));

    private List<string> FindRejectedFiles()
    {
        try
        {
            return [.. Directory.EnumerateFiles(SharedFile.GetDirectory(file.Path), $"{Path.GetFileName(file.Path)}{RejectedSuffix}*")
                .Where(path => Path.GetExtension(path) is { Length: > 0 } extension
                    && (extension == RejectedSuffix || extension[1..].All(char.IsAsciiDigit)))
                .Order(StringComparer.Ordinal)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The directory is missing or cannot be listed.
            return PathProbe.GetKind(file.Path + RejectedSuffix) == PathKind.File ? [file.Path + RejectedSuffix] : [];
        }
    }

    private List<FileStamp> GetStamps() => [.. _paths.Select(GuardedFile.GetStamp)];

    private string? GetSecretError(Secret secret)
    {
        try
        {
            secret.Read(environment);
            return null;
        }
        catch (SecretException e)
        {
            return $"{file.Name}: {e.Message}";
        }
    }
}

/// <param name="Synced">The version that this seed last published or adopted.</param>
/// <param name="LocalHash">
/// The hash of the local copy of that version. May differ from the shared hash if the file includes absolute paths.
/// </param>
internal sealed record MirrorState(FileVersion? Synced, string? LocalHash) : IVersionedDocument
{
    public int Version { get; init; } = 1;

    /// <summary>Gets the location of the file when this state was saved.</summary>
    public string? Path { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(MirrorState))]
internal sealed partial class MirrorJsonContext : JsonSerializerContext;
