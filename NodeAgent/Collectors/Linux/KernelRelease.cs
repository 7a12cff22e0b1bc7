namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Represents a kernel release such as <c>6.1.0-28-cloud-amd64</c>, split into a flavor and version numbers.</summary>
internal sealed class KernelRelease
{
    private readonly string _flavor;
    private readonly long[] _version;

    public KernelRelease(string release)
    {
        // Digits in the last segment identify the architecture (amd64, v7l, 64k), unless the segment is a revision (rc3, r1,
        // 200.fc41.x86_64).
        var lastSegment = release[(release.LastIndexOf('-') + 1)..];
        var suffix = lastSegment.Contains('.', StringComparison.Ordinal) || ExtractLetters(lastSegment) is "" or "r" or "rc"
            ? ""
            : lastSegment;
        var prefix = release[..^suffix.Length];
        _flavor = $"{ExtractLetters(prefix)} {suffix}";
        _version = ExtractNumbers(RemoveDistTag(prefix));
    }

    /// <summary>Returns the release of the running kernel, or null if it cannot be read.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static KernelRelease? ReadRunning(string root) =>
        KernelFile.ReadTextOrNull($"{root}/proc/sys/kernel/osrelease") is { } release ? new KernelRelease(release) : null;

    /// <summary>
    /// Returns false if the flavors differ, because a cloud kernel installed alongside a generic kernel is not an update.
    /// </summary>
    public bool IsNewerThan(KernelRelease other) => _flavor == other._flavor && _version.AsSpan().SequenceCompareTo(other._version) > 0;

    public bool IsAtLeast(long major, long minor) => _version.AsSpan().SequenceCompareTo([major, minor]) >= 0;

    private static string ExtractLetters(string text) => new([.. text.Where(char.IsAsciiLetter)]);

    // The distribution tag must not affect ordering: 5.14.0-427.el9 is older than 5.14.0-427.2.1.el9_4.
    private static string RemoveDistTag(string release) =>
        string.Join('.', release.Split('.').TakeWhile(part => part.Length == 0 || !char.IsAsciiLetter(part[0])));

    private static long[] ExtractNumbers(string text) =>
    [
        .. new string([.. text.Select(c => char.IsAsciiDigit(c) ? c : ' ')])
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(n => long.TryParse(n, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0),
    ];
}
