using System.IO.Compression;

namespace ClusterMonitor.Hosting;

/// <summary>Recognizes the names of rotated log files, such as <c>app.log.1</c> or <c>app.log-20260131.gz</c>.</summary>
public static class RotatedLogName
{
    public const string GzipExtension = ".gz";
    public const string ZstandardExtension = ".zst";

    /// <summary>The extensions of the compression formats that the agent can read.</summary>
    public static readonly IReadOnlyList<string> ReadableExtensions = [GzipExtension, ZstandardExtension];

    /// <summary>Returns the compression extension of a path, or an empty string.</summary>
    public static string GetCompressionExtension(string path) =>
        Path.GetExtension(path) is (GzipExtension or ZstandardExtension or ".xz" or ".bz2" or ".lz4" or ".zip") and var extension
            ? extension
            : "";

    /// <summary>Decompresses a file in the format that its extension names. The file stays open.</summary>
    /// <exception cref="InvalidDataException">The format is not supported.</exception>
    public static Stream Decompress(Stream file, string extension) => extension switch
    {
        GzipExtension => new GZipStream(file, CompressionMode.Decompress, leaveOpen: true),
        ZstandardExtension => new ZstandardStream(file, CompressionMode.Decompress, leaveOpen: true),
        _ => throw new InvalidDataException("only gzip and Zstandard compression are supported"),
    };

    /// <summary>Returns true for a rotation suffix such as <c>.1</c>. The suffix must not include the compression extension.</summary>
    public static bool IsRotationSuffix(string suffix) =>
        suffix is ['.' or '-', _, ..] && suffix.All(c => char.IsAsciiDigit(c) || c is '.' or '-' or '_');
}
