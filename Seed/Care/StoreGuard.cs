using System.Data.Common;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Sharding;
using ClusterMonitor.Seed.Trust;
using ClusterMonitor.Seed.Trust.Enrolment;

namespace ClusterMonitor.Seed.Care;

/// <summary>
/// Ties a data folder and a shared database to each other. Both store the fingerprint of the monitor's CA: the database to refuse the seeds
/// of other monitors, the folder to refuse a start without the database.
/// </summary>
internal sealed class StoreGuard(MonitorSettings settings, DataFolder folder, TimeProvider time)
{
    /// <summary>The error for a database that cannot be used. It names where the address is set, as that may be a generated file.</summary>
    public static UserError Unusable(MonitorSettings settings, Exception cause) => new(
        $"can't use the PostgreSQL database of {SeedStorage.StoreKey}: {DatabaseErrors.Explain(cause)} "
            + $"(the address is set in {settings.Origin(SeedStorage.StoreKey)})",
        cause);

    /// <summary>Must run before the seed creates a CA, so that a refused folder can still be used for <c>Seed join</c>.</summary>
    /// <exception cref="UserError">The folder and the configured database don't belong together, or the database is unusable.</exception>
    public void Check(string seedName)
    {
        var storage = SeedStorage.Of(settings);
        if (!storage.IsServer)
        {
            CheckNotMoved(storage);
            return;
        }

        try
        {
            var database = HistoryDatabase.Postgres(storage.ConnectionString ?? "");
            var metadata = new StoreMetadata(database);
            var isOwn = metadata.Get(StoreMetadata.Authority) is { } stored
                ? stored == Fingerprint() || MayReplace(stored, database)
                : metadata.Get(StoreMetadata.MonitorName) is not { } monitor || IsSeedOf(monitor, seedName);
            if (!isOwn)
            {
                throw OtherMonitor();
            }
        }
        catch (DbException e) when (storage.IsShared)
        {
            throw Unusable(settings, e);
        }
        catch (DbException)
        {
            // Without a shared database, the journal is opened next and reports the same error.
        }
    }

    /// <summary>Records the monitor in the database and in the folder. The journal's tables must exist.</summary>
    /// <param name="warn">Called if the folder can't be written, which must not keep a seed with a full disk from starting.</param>
    /// <exception cref="UserError">Another monitor has claimed the database.</exception>
    public void Claim(HistoryDatabase database, Action<string> warn)
    {
        var metadata = new StoreMetadata(database);
        if (Fingerprint() is not { } own)
        {
            // Seed move on a folder with only a database: the first start creates the CA and claims the database.
            return;
        }

        if (metadata.GetOrAdd(StoreMetadata.Authority, own) is var stored && stored != own)
        {
            metadata.Set(StoreMetadata.Authority, MayReplace(stored, database) ? own : throw OtherMonitor());
        }

        try
        {
            if (Marker() != own)
            {
                var text = $"# The history of this seed is in the database of {SeedStorage.StoreKey}. Fingerprint of the CA:\n{own}\n";
                FileModes.WriteAtomically(folder.StoreMarker, Encoding.UTF8.GetBytes(text), FileModes.OwnerFile);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn(DataFolder.Unusable(folder.StoreMarker, "write", e).Message);
        }
    }

    private void CheckNotMoved(SeedStorage storage)
    {
        // Older releases wrote no marker. Their Seed move left only the renamed file.
        var moved = folder.SeedDatabase + ".moved";
        var evidence = File.Exists(folder.StoreMarker) ? folder.StoreMarker
            : storage.ConnectionString is null && File.Exists(moved) && !File.Exists(folder.SeedDatabase) ? moved
            : null;
        if (evidence is not null)
        {
            throw new UserError(
                $"the history of {folder.Path} was moved to a PostgreSQL database, but {SeedStorage.StoreKey} is not set: set it "
                    + $"(is --config missing?), or remove {evidence} to start without that history")
            {
                ExitCode = ExitCodes.Usage,
            };
        }
    }

    /// <summary>The first seed may replace a stolen CA by a new one while no other seed runs.</summary>
    private bool MayReplace(string stored, HistoryDatabase database) =>
        !SeedTrust.IsSecond(folder) && Marker() == stored && !new SeedTable(database).IsInUse();

    /// <summary>For a database of an older release, which has a name but no fingerprint.</summary>
    private bool IsSeedOf(string monitor, string name) => File.Exists(folder.JoinedSeed) || (folder.HasAuthority && (name == monitor
        || new EnrolmentStore(folder, time).Read().Certificates.Values.Any(c => c.Role == PeerRoles.Seed && c.IsOf(monitor))));

    private UserError OtherMonitor() => new(
        $"the PostgreSQL database belongs to another monitor: its seeds have a different CA than {folder.Path}. To add this seed to that "
            + "monitor, use Seed join with an empty data folder; "
            + $"for a separate monitor, set {SeedStorage.StoreKey} to an empty database")
    {
        ExitCode = ExitCodes.Usage,
    };

    private string? Marker() => File.Exists(folder.StoreMarker) ? File.ReadLines(folder.StoreMarker).LastOrDefault() : null;

    /// <summary>Hashes the public key, because a lost CA certificate is issued again from the same key.</summary>
    /// <returns>Null if the folder has no CA yet.</returns>
    private string? Fingerprint()
    {
        var file = SeedTrust.IsSecond(folder) ? folder.SeedCertificate.Authority : Path.Combine(folder.Ca, "ca.crt");
        file = folder.HasAuthority && !File.Exists(file) ? folder.SeedCertificate.Authority : file;
        if (!File.Exists(file))
        {
            return null;
        }

        using var certificate = KeyFiles.Read(file, "restore it from a backup", X509CertificateLoader.LoadCertificateFromFile);
        return Convert.ToHexStringLower(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo()));
    }
}
