using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit.Sdk;

namespace ClusterMonitor.TestKit;

/// <summary>
/// Marks a test that has external requirements. These tests are part of the extended suite, and their requirements determine their
/// stage in <c>.ci/run</c>. If a requirement is missing, the test is skipped and the reason is appended to its display name.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
[TraitDiscoverer(ExtendedSuiteDiscoverer.TypeName, ExtendedSuiteDiscoverer.AssemblyName)]
public sealed class FactRequiresAttribute : FactAttribute, ITraitAttribute
{
    private const string OverlayMountScript =
        "mount --make-rprivate / && mount -t tmpfs tmpfs /mnt && mkdir /mnt/up /mnt/work && mount -t overlay overlay -o "
            + "lowerdir=/etc,upperdir=/mnt/up,workdir=/mnt/work /etc";

    private static readonly ConcurrentDictionary<string, bool> AvailabilityCache = [];

    /// <param name="requirements">
    /// A space-separated list of requirements. Each is an executable name, a privilege (<c>root</c>, <c>own-networks</c> for <c>ip netns
    /// add</c>, <c>own-mounts</c> for <c>mount</c>), or an environment variable that <c>.ci/run</c> sets for a test server, such as
    /// <c>MONITOR_TEST_SMTP</c>.
    /// </param>
    /// <param name="testName">The test method name, supplied by the compiler.</param>
    public FactRequiresAttribute(string requirements, [CallerMemberName] string testName = "")
    {
        var missing = requirements.Split(' ').Where(n => !AvailabilityCache.GetOrAdd(n, IsAvailable)).ToList();
        if (missing.Count > 0)
        {
            Skip = $"needs {string.Join(", ", missing)}";
            DisplayName = $"{testName} ({Skip})"; // `dotnet test` does not print skip reasons.
        }
    }

    /// <summary>Returns the full path of an executable, or null if it is not installed.</summary>
    public static string? FindExecutable(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .SelectMany(directory => new[] { directory, Path.Combine(directory, "../sbin") }) // sbin is usually only on root's PATH.
        .Select(directory => Path.GetFullPath(Path.Combine(directory, program)))
        .FirstOrDefault(File.Exists);

    /// <summary>Splits a <c>MONITOR_TEST_*</c> variable into the server address followed by any server-specific settings.</summary>
    public static string[] GetServerSettings(string variable) => Environment.GetEnvironmentVariable(variable)!.Split(';');

    private static bool IsAvailable(string requirement) => requirement switch
    {
        "root" => OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess,
        "own-networks" => TryRun("unshare", "--mount", "--net", "true"),
        "own-mounts" => TryRun("unshare", "--mount", "sh", "-c", OverlayMountScript),
        _ when requirement.StartsWith("MONITOR_TEST_", StringComparison.Ordinal) =>
            Environment.GetEnvironmentVariable(requirement) is not null,
        _ => FindExecutable(requirement) is not null,
    };

    private static bool TryRun(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
            process.StandardError.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false; // The program is not installed.
        }
    }
}
