namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A kernel release such as <c>6.1.0-28-cloud-amd64</c>, split into its flavor and its version numbers.</summary>
internal sealed class KernelRelease
{
    private readonly string _flavor;
    private readonly long[] _version;

    public KernelRelease(string release)
    {
        // Digits in the last segment name the hardware (amd64, v7l, 64k), except in a revision (rc3, r1, 200.fc41.x86_64).
        var last = release[(release.LastIndexOf('-') + 1)..];
        var suffix = last.Contains('.', StringComparison.Ordinal) || Letters(last) is "" or "r" or "rc" ? "" : last;
        var rest = release[..^suffix.Length];
        _flavor = $"{Letters(rest)} {suffix}";
        _version = Numbers(WithoutDistTag(rest));
    }

    /// <summary>Only kernels of the same flavor compare: a cloud kernel next to a generic one is not an update.</summary>
    public bool IsNewerThan(KernelRelease other) => _flavor == other._flavor && _version.AsSpan().SequenceCompareTo(other._version) > 0;

    private static string Letters(string text) => new([.. text.Where(char.IsAsciiLetter)]);

    // 5.14.0-427.el9 is older than 5.14.0-427.2.1.el9_4, so the 9 must not count.
    private static string WithoutDistTag(string release) =>
        string.Join('.', release.Split('.').TakeWhile(part => part.Length == 0 || !char.IsAsciiLetter(part[0])));

    private static long[] Numbers(string text) =>
    [
        .. new string([.. text.Select(c => char.IsAsciiDigit(c) ? c : ' ')])
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(n => long.TryParse(n, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0),
    ];
}
