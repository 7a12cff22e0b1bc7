namespace ClusterMonitor.Hosting.Files;

/// <summary>
/// Describes the layout of the <c>--data</c> directory. <c>ca/</c> and <c>seed/</c> are private to the seed, and <c>agents/NAME/</c> holds
/// the state of one agent. <c>dashboard/</c> is group-readable so that group members can run the dashboard over SSH. The constructor does
/// not access the file system.
/// </summary>
public sealed class DataFolder
{
    public const string RecordedConfigName = "config-path";

    /// <param name="path">The directory path. A relative path is resolved against the working directory.</param>
    public DataFolder(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        Path = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
    }

    public string Path { get; }

    /// <summary>Gets the shell-quoted <c>--data</c> option for this directory.</summary>
    public string CommandLineOption => $"--data {ShellQuoting.QuoteLocalPath(Path)}";

    /// <summary>Gets the directory that contains <c>ca.key</c> and <c>ca.crt</c> (mode 0700).</summary>
    public string CaDirectory => Combine("ca");

    /// <summary>Gets the directory that contains the seed's certificate and database (mode 0700).</summary>
    public string SeedDirectory => Combine("seed");

    /// <summary>Gets the directory that contains the state of local agents (mode 0700).</summary>
    public string AgentsDirectory => Combine("agents");

    /// <summary>
    /// Gets the directory that contains the dashboard certificate (mode 2750, files 0640). Run <c>chgrp -R GROUP</c> on it to grant a group
    /// access.
    /// </summary>
    public string DashboardDirectory => Combine("dashboard");

    /// <summary>Gets a value indicating whether this directory contains the CA key. A seed that has the key issues certificates.</summary>
    public bool HasCaKey => File.Exists(System.IO.Path.Combine(CaDirectory, "ca.key"));

    /// <summary>Gets the file that stores the settings this seed received when it joined an existing cluster.</summary>
    public string JoinedSeedFile => System.IO.Path.Combine(SeedDirectory, "joined");

    /// <summary>Gets the file that lists the known seeds. If this seed is not the certificate issuer, the issuer is listed first.</summary>
    public string SeedListFile => System.IO.Path.Combine(SeedDirectory, "seeds");

    /// <summary>Gets the copy of the seed list for dashboards that share this data directory.</summary>
    public string DashboardSeedListFile => System.IO.Path.Combine(DashboardDirectory, "seeds");

    /// <summary>Gets the file that stores the seed's listen address for dashboards that share this data directory.</summary>
    public string DashboardAddressFile => System.IO.Path.Combine(DashboardDirectory, "address");

    /// <summary>Gets the file that stores the address of the seed that issued the dashboard certificate to a remote client.</summary>
    public string JoinedDashboardFile => System.IO.Path.Combine(DashboardDirectory, "joined");

    /// <summary>Gets the file that points to the config file that the seed last ran with.</summary>
    public PathFile RecordedConfig => new(System.IO.Path.Combine(SeedDirectory, RecordedConfigName));

    /// <summary>Gets the database file that contains the seed's journal and snapshots.</summary>
    public string SeedDatabaseFile => System.IO.Path.Combine(SeedDirectory, "journal.db");

    /// <summary>Gets the path of the SQLite database for the configuration store and audit log. Not used with a shared database.</summary>
    public string ConfigDatabaseFile => System.IO.Path.Combine(SeedDirectory, "config.db");

    /// <summary>Gets the path of the marker file that indicates that the seed stores historical data in a shared database.</summary>
    public string StoreMarkerFile => System.IO.Path.Combine(SeedDirectory, "store");

    /// <summary>Gets the default path of the file that defines alert rules and receivers.</summary>
    public string RulesFile => Combine("rules.conf");

    public string ChecksFile => Combine("checks.conf");

    /// <summary>Gets the log file that the seed writes while its terminal dashboard is active.</summary>
    public string SeedLogFile => Combine("seed.log");

    /// <summary>Gets the certificate files that the seed presents to agents, dashboards and other seeds.</summary>
    public CertificateFiles SeedCertificate => CertificateFiles.InDirectory(SeedDirectory, "seed");

    /// <summary>Gets the certificate files that the seed's CLI commands use to authenticate as an operator.</summary>
    public CertificateFiles OperatorCertificate => CertificateFiles.InDirectory(SeedDirectory, "operator");

    /// <summary>Gets the certificate files shared by dashboards.</summary>
    public CertificateFiles DashboardCertificate => CertificateFiles.InDirectory(DashboardDirectory, "dashboard");

    /// <summary>Gets the certificate files shared by agents that use the seed's data directory.</summary>
    public CertificateFiles LocalAgentCertificate => CertificateFiles.InDirectory(AgentsDirectory, "local");

    /// <param name="nodeName">The node name. It is validated with <see cref="NodeName"/> to prevent path traversal.</param>
    public string GetAgentDirectory(string nodeName) => NodeName.IsValid(nodeName)
        ? System.IO.Path.Combine(AgentsDirectory, nodeName)
        : throw new UserError($"invalid node name \"{nodeName}\": must be {NodeName.ExpectedFormat}");

    /// <summary>Returns the certificate that the agent obtained by joining, or the shared local certificate if there is none.</summary>
    public CertificateFiles GetAgentCertificate(string nodeName)
    {
        var joined = GetJoinedAgentCertificate(nodeName);
        return File.Exists(joined.Certificate) ? joined : LocalAgentCertificate;
    }

    public CertificateFiles GetJoinedAgentCertificate(string nodeName) =>
        CertificateFiles.InDirectory(GetAgentDirectory(nodeName), "agent");

    /// <summary>Creates a subdirectory if it does not exist and verifies that it is writable.</summary>
    public void CreateSubdirectory(string folder)
    {
        try
        {
            // The group needs access to the root directory in order to reach dashboard/.
            FileModes.CreateFolder(Path, FileModes.GroupFolder);
            if (System.IO.Path.GetDirectoryName(folder) == AgentsDirectory)
            {
                FileModes.CreateFolder(AgentsDirectory, FileModes.OwnerFolder);
            }

            FileModes.CreateFolder(folder, folder == DashboardDirectory ? FileModes.SharedFolder : FileModes.OwnerFolder);
            EnsureWritable(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw CreateIOError(folder, "write to", e);
        }
    }

    public void EnsureReadable(string file, string hintIfMissing)
    {
        try
        {
            using var probe = File.OpenRead(file);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UserError($"{file} does not exist; {hintIfMissing}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CreateIOError(file, "read", e);
        }
    }

    /// <summary>Converts an I/O exception in the data directory to a single-line user error.</summary>
    public static UserError CreateIOError(string path, string operation, Exception cause)
    {
        var reason = cause switch
        {
            UnauthorizedAccessException when OperatingSystem.IsWindows() =>
                "access denied; run PowerShell as administrator, or specify a different directory with --data",
            UnauthorizedAccessException =>
                $"permission denied; use sudo, run as the owner of {path}, or specify a different directory with --data",
            _ when IsDiskFull(cause) => "no space left on device; free up disk space",
            IOException when cause.HResult is ReadOnlyFileSystemErrno or WriteProtectedHResult =>
                "read-only file system; specify a writable directory with --data",
            _ => $"{cause.Message.TrimEnd('.')}; specify a different directory with --data",
        };
        return new UserError($"cannot {operation} {path}: {reason}", cause);
    }

    public static bool IsDiskFull(Exception? error) => error is IOException { HResult: NoSpaceErrno or DiskFullHResult };

    // On Linux, .NET reports the errno value as the HResult.
    private const int NoSpaceErrno = 28;
    private const int ReadOnlyFileSystemErrno = 30;

    // The Windows HRESULTs for ERROR_DISK_FULL and ERROR_WRITE_PROTECT.
    private const int DiskFullHResult = unchecked((int)0x80070070);
    private const int WriteProtectedHResult = unchecked((int)0x80070013);

    private static void EnsureWritable(string folder)
    {
        var probe = System.IO.Path.Combine(folder, $".probe-{System.IO.Path.GetRandomFileName()}");
        FileModes.WriteAtomically(probe, [], FileModes.OwnerFile);
        File.Delete(probe);
    }

    private string Combine(string name) => System.IO.Path.Combine(Path, name);
}

/// <summary>The paths of a program's own certificate and of the CA certificate that it trusts.</summary>
/// <param name="Certificate">
/// The PKCS #12 file, including the private key. The file has no password and is protected by its permissions.
/// </param>
/// <param name="CaCertificate">The CA certificate in PEM format.</param>
public sealed record CertificateFiles(string Certificate, string CaCertificate)
{
    internal static CertificateFiles InDirectory(string folder, string name) =>
        new(Path.Combine(folder, $"{name}.pfx"), Path.Combine(folder, "ca.crt"));
}
