using System.Data.Common;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>
/// Binds a data directory to a shared database by storing the CA fingerprint in both. The fingerprint in the database is used to reject
/// seeds from other clusters, and the fingerprint in the directory prevents the seed from starting without the database.
/// </summary>
internal sealed class DatabaseOwnershipValidator(MonitorSettings settings, DataFolder folder, ClockMonitor time)
{
    /// <summary>
    /// Creates the error for an unusable database. The message states where the address was configured, because the setting may come from a
    /// generated file.
    /// </summary>
    public static UserError CreateDatabaseError(MonitorSettings settings, Exception innerException) => new(
        $"cannot use the PostgreSQL database set in {SeedStorageOptions.StoreKey}: {DatabaseErrors.Describe(innerException)} "
            + $"(configured in {settings.GetOrigin(SeedStorageOptions.StoreKey)})",
        innerException);

    /// <summary>
    /// Validates the data directory against the database. Must run before the seed creates a CA, so that a rejected directory can still be
    /// used with <c>seed join</c>.
    /// </summary>
    /// <exception cref="UserError">The directory and database belong to different clusters, or the database is unusable.</exception>
    public void Validate(string seedName)
    {
        var storage = SeedStorageOptions.FromSettings(settings);
        if (!storage.IsPostgres)
        {
            EnsureNotMigrated(storage);
            return;
        }

        try
        {
            var database = HistoryDatabase.CreatePostgres(storage.ConnectionString ?? "");
            var metadata = new DatabaseMetadataStore(database);
            var isSameCluster = metadata.Get(DatabaseMetadataStore.CaFingerprintKey) is { } storedFingerprint
                ? storedFingerprint == ComputeCaFingerprint() || CanReplaceCa(storedFingerprint, database)
                : metadata.Get(DatabaseMetadataStore.SharedSeedNameKey) is not { } clusterName || BelongsToCluster(clusterName, seedName);
            if (!isSameCluster)
            {
                throw CreateClusterMismatchError();
            }
        }
        catch (DbException e) when (storage.IsShared)
        {
            throw CreateDatabaseError(settings, e);
        }
        catch (DbException)
        {
            // If the database is not shared, the error is reported when the journal is opened in the next step.
        }
    }

    /// <summary>Validates the data directory before a command accesses the control database.</summary>
    /// <exception cref="UserError">The directory is not a seed data directory, or the database does not belong to it.</exception>
    public void ValidateForCommand()
    {
        if (!PathProbe.DirectoryExists(folder.SeedDirectory))
        {
            throw new UserError(
                $"{folder.Path} is not a seed data directory; specify --data (the service uses /var/lib/clustermonitor) "
                    + "or start the seed first");
        }

        var storage = SeedStorageOptions.FromSettings(settings);
        if (storage.IsShared)
        {
            Validate(GetSeedName());
        }
        else if (!storage.IsPostgres)
        {
            EnsureNotMigrated(storage);
        }
    }

    /// <summary>Records the CA fingerprint in the database and the data directory. The journal tables must already exist.</summary>
    /// <param name="warn">Called if the directory is not writable. A full disk must not prevent the seed from starting.</param>
    /// <exception cref="UserError">The database belongs to another cluster.</exception>
    public void Register(HistoryDatabase database, Action<string> warn)
    {
        var metadata = new DatabaseMetadataStore(database);
        if (ComputeCaFingerprint() is not { } fingerprint)
        {
            // `db migrate` can run on a directory without a CA. In that case, the first start creates the CA and records the fingerprint.
            return;
        }

        if (metadata.GetOrAdd(DatabaseMetadataStore.CaFingerprintKey, fingerprint) is var storedFingerprint
            && storedFingerprint != fingerprint)
        {
            metadata.Set(DatabaseMetadataStore.CaFingerprintKey, CanReplaceCa(storedFingerprint, database)
                ? fingerprint
                : throw CreateClusterMismatchError());
        }

        try
        {
            if (ReadMarkerFingerprint() != fingerprint)
            {
                var text = $"# This seed stores its history in the database configured in {SeedStorageOptions.StoreKey}. "
                    + $"CA fingerprint:\n{fingerprint}\n";
                FileModes.WriteAtomically(folder.StoreMarkerFile, Encoding.UTF8.GetBytes(text), FileModes.OwnerFile);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn($"Failed to record which database is in use: {DataFolder.CreateIOError(folder.StoreMarkerFile, "write", e).Message}");
        }
    }

    // The certificate is preferred because the seed may have been named with a command-line option.
    private string GetSeedName()
    {
        if (!PathProbe.FileExists(folder.SeedCertificate.Certificate))
        {
            return settings.GetNodeName("monitor.name", Environment.MachineName);
        }

        using var certificate = KeyFileHelper.ReadPfx(folder.SeedCertificate.Certificate, "restore it from a backup");
        return CertificateNames.GetName(certificate) ?? "";
    }

    private void EnsureNotMigrated(SeedStorageOptions storage)
    {
        // Earlier releases did not write a marker, so also check for the renamed database file.
        var movedPath = folder.SeedDatabaseFile + ".moved";
        var markerPath = PathProbe.FileExists(folder.StoreMarkerFile) ? folder.StoreMarkerFile
            : storage.ConnectionString is null && PathProbe.FileExists(movedPath) && !PathProbe.FileExists(folder.SeedDatabaseFile)
                ? movedPath
            : null;
        if (markerPath is not null)
        {
            throw new UserError(
                $"the history in {folder.Path} was migrated to PostgreSQL, but {SeedStorageOptions.StoreKey} is not set; set it "
                    + $"(is --config missing?), or remove {markerPath} to start without that history")
            {
                ExitCode = ExitCodes.Usage,
            };
        }
    }

    /// <summary>Allows the first seed to replace a compromised CA while no other seed is running.</summary>
    private bool CanReplaceCa(string storedFingerprint, HistoryDatabase database) =>
        !SeedTrustManager.IsJoinedSeed(folder) && ReadMarkerFingerprint() == storedFingerprint && !new SeedTable(database).IsInUse();

    /// <summary>
    /// Checks whether a database from an earlier release belongs to this cluster. Earlier releases stored a name but no fingerprint.
    /// </summary>
    private bool BelongsToCluster(string clusterName, string seedName) =>
        PathProbe.FileExists(folder.JoinedSeedFile) || (folder.HasCaKey && (seedName == clusterName
            || new EnrollmentStore(folder, time).Read().Certificates.Values.Any(c => c.Role == PeerRoles.Seed && c.HasName(clusterName))));

    private UserError CreateClusterMismatchError() => new(
        $"the PostgreSQL database belongs to another cluster (its CA differs from the CA in {folder.Path}). To add this seed to that "
            + "cluster, run `clustermonitor seed join` with an empty data directory; "
            + $"to create a separate cluster, set {SeedStorageOptions.StoreKey} to an empty database")
    {
        ExitCode = ExitCodes.Usage,
    };

    private string? ReadMarkerFingerprint() =>
        PathProbe.FileExists(folder.StoreMarkerFile) ? File.ReadLines(folder.StoreMarkerFile).LastOrDefault() : null;

    /// <summary>Hashes the public key rather than the certificate, because a lost CA certificate is reissued from the same key.</summary>
    /// <returns>The fingerprint, or null if the directory has no CA.</returns>
    private string? ComputeCaFingerprint()
    {
        var file = SeedTrustManager.IsJoinedSeed(folder)
            ? folder.SeedCertificate.CaCertificate
            : Path.Combine(folder.CaDirectory, "ca.crt");
        if (folder.HasCaKey && !PathProbe.FileExists(file))
        {
            file = folder.SeedCertificate.CaCertificate;
        }

        if (!PathProbe.FileExists(file))
        {
            return null;
        }

        using var certificate = KeyFileHelper.Read(file, "restore it from a backup", X509CertificateLoader.LoadCertificateFromFile);
        return Convert.ToHexStringLower(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo()));
    }
}
