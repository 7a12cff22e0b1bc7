using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Npgsql;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>Backs up a PostgreSQL database with its client programs.</summary>
internal static partial class PostgresDump
{
    /// <summary>By default, pg_dump waits indefinitely for a table lock, which would also block the seed's other backups.</summary>
    private const string LockTimeoutOption = "--lock-wait-timeout=10min";

    /// <summary>The CA bundles of Debian and Red Hat.</summary>
    private static readonly string?[] SystemTrustStores = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"];

    /// <exception cref="UserError">The dump cannot be written or read.</exception>
    public static void WriteAndVerify(string connectionString, string file, CancellationToken cancellationToken)
    {
        var environment = GetEnvironment(connectionString, Environment.GetEnvironmentVariable);
        FileModes.WriteAtomically(file, [], FileModes.OwnerFile);
        Run("pg_dump", ["--format=custom", "--no-password", LockTimeoutOption, $"--file={file}"], environment, cancellationToken);

        // Converting the dump to SQL reads and decompresses all of it.
        Run("pg_restore", [$"--file={(OperatingSystem.IsWindows() ? "NUL" : "/dev/null")}", file], [], cancellationToken);
    }

    /// <summary>Returns the variables that configure libpq, which keep the password off the command line.</summary>
    /// <remarks>See https://www.postgresql.org/docs/current/libpq-envars.html.</remarks>
    public static Dictionary<string, string?> GetEnvironment(string connectionString, Func<string, string?> getVariable)
    {
        var connection = new NpgsqlConnectionStringBuilder(connectionString);
        var hosts = (connection.Host ?? "").Split(',', StringSplitOptions.TrimEntries).Select(host => HostAndPort().Match(host)).ToList();
        var verifiesServer = connection.SslMode is SslMode.VerifyCA or SslMode.VerifyFull;
        return new()
        {
            ["PGHOST"] = string.Join(',', hosts.Select(host => host.Groups["host"].Value)),
            ["PGPORT"] = string.Join(',', hosts.Select(h => h.Groups["port"] is { Success: true } p ? p.Value : $"{connection.Port}")),
            ["PGDATABASE"] = connection.Database,
            ["PGUSER"] = connection.Username,
            ["PGPASSWORD"] = connection.Password,
            ["PGPASSFILE"] = connection.Passfile,
            ["PGSSLMODE"] = connection.SslMode.ToString().ToLowerInvariant().Replace("verify", "verify-", StringComparison.Ordinal),
            ["PGSSLROOTCERT"] = connection.RootCertificate ?? (verifiesServer ? FindSystemTrustStore(getVariable) : null),
            ["PGSSLCERT"] = connection.SslCertificate,
            ["PGSSLKEY"] = connection.SslKey,
            ["PGCHANNELBINDING"] = connection.ChannelBinding.ToString().ToLowerInvariant(),
            ["PGCONNECT_TIMEOUT"] = "30",

            // The first server that responds can be a stale replica.
            ["PGTARGETSESSIONATTRS"] = hosts.Count > 1 ? "read-write" : null,
        };
    }

    /// <summary>Npgsql falls back to the system's trust store if no root certificate is configured, but libpq does not.</summary>
    private static string? FindSystemTrustStore(Func<string, string?> getVariable) =>
        getVariable("PGSSLROOTCERT") is not null
            || PathProbe.GetKind(Path.Combine(getVariable("HOME") ?? "/", ".postgresql", "root.crt")) == PathKind.File
            ? null
            : SystemTrustStores.Prepend(getVariable("SSL_CERT_FILE")).FirstOrDefault(path => PathProbe.GetKind(path) == PathKind.File);

    private static void Run(string program, string[] arguments, Dictionary<string, string?> variables, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardError = true };
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows())
        {
            // A dump that outlives the seed would keep its locks and its partial file.
            start.KillOnParentExit = true;
        }

        foreach (var (name, value) in variables.Where(variable => !string.IsNullOrEmpty(variable.Value)))
        {
            start.Environment[name] = value;
        }

        try
        {
            using var process = ProcessLauncher.Start(start);
            using var registration = cancellationToken.Register(process.Kill);
            var error = process.StandardError.ReadToEnd();
            process.WaitForExit();
            if (process.ExitCode != 0)
            {
                throw new UserError($"{program} exited with code {process.ExitCode}: {error.Trim().ReplaceLineEndings(" ")}");
            }
        }
        catch (Win32Exception e)
        {
            throw new UserError($"cannot run {program}; install the PostgreSQL client tools that match the server version", e);
        }
    }

    [GeneratedRegex(@"\A(?:\[(?<host>[^\]]+)\](?::(?<port>\d+))?|(?<host>[^:]+):(?<port>\d+)|(?<host>.*))\z")]
    private static partial Regex HostAndPort();
}
