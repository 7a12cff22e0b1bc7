namespace ClusterMonitor.Hosting;

/// <summary>Recognizes the names of rotated log files, such as <c>app.log.1</c> or <c>app.log-20260131.gz</c>.</summary>
public static class RotatedLogName
{
    public const string GzipExtension = ".gz";

    /// <summary>Returns the compression extension of a path, or an empty string.</summary>
    public static string GetCompressionExtension(string path) =>
        Path.GetExtension(path) is (GzipExtension or ".xz" or ".zst" or ".bz2" or ".lz4" or ".zip") and var extension ? extension : "";

    /// <summary>Returns true for a rotation suffix such as <c>.1</c>. The suffix must not include the compression extension.</summary>
    public static bool IsRotationSuffix(string suffix) =>
        suffix is ['.' or '-', _, ..] && suffix.All(c => char.IsAsciiDigit(c) || c is '.' or '-' or '_');
}
