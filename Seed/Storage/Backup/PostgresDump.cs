using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Npgsql;

namespace ClusterMonitor.Seed.Storage.Backup;

/// <summary>Backs up a PostgreSQL database with its client programs.</summary>
internal static partial class PostgresDump
{
    /// <exception cref="UserError">The dump cannot be written or read.</exception>
    public static void WriteAndVerify(string connectionString, string file, CancellationToken cancellationToken)
    {
        // The variables keep the password off the command line. See https://www.postgresql.org/docs/current/libpq-envars.html.
        var connection = new NpgsqlConnectionStringBuilder(connectionString);
        var hosts = (connection.Host ?? "").Split(',', StringSplitOptions.TrimEntries).Select(host => HostAndPort().Match(host)).ToList();
        Dictionary<string, string?> environment = new()
        {
            ["PGHOST"] = string.Join(',', hosts.Select(host => host.Groups["host"].Value)),
            ["PGPORT"] = string.Join(',', hosts.Select(h => h.Groups["port"] is { Success: true } p ? p.Value : $"{connection.Port}")),
            ["PGDATABASE"] = connection.Database,
            ["PGUSER"] = connection.Username,
            ["PGPASSWORD"] = connection.Password,
            ["PGPASSFILE"] = connection.Passfile,
            ["PGSSLMODE"] = connection.SslMode.ToString().ToLowerInvariant().Replace("verify", "verify-", StringComparison.Ordinal),
            ["PGSSLROOTCERT"] = connection.RootCertificate,
            ["PGSSLCERT"] = connection.SslCertificate,
            ["PGSSLKEY"] = connection.SslKey,
            ["PGCONNECT_TIMEOUT"] = "30",
        };
        FileModes.WriteAtomically(file, [], FileModes.OwnerFile);
        Run("pg_dump", ["--format=custom", "--no-password", $"--file={file}"], environment, cancellationToken);

        // Converting the dump to SQL reads and decompresses all of it.
        Run("pg_restore", [$"--file={(OperatingSystem.IsWindows() ? "NUL" : "/dev/null")}", file], [], cancellationToken);
    }

    private static void Run(string program, string[] arguments, Dictionary<string, string?> variables, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardError = true };
        foreach (var (name, value) in variables.Where(variable => !string.IsNullOrEmpty(variable.Value)))
        {
            start.Environment[name] = value;
        }

        try
        {
            using var process = Process.Start(start)!;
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
            throw new UserError($"cannot run {program}; install the PostgreSQL client programs in the version of the server", e);
        }
    }

    [GeneratedRegex(@"\A(?:\[(?<host>[^\]]+)\](?::(?<port>\d+))?|(?<host>[^:]+):(?<port>\d+)|(?<host>.*))\z")]
    private static partial Regex HostAndPort();
}
