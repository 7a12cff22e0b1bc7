namespace ClusterMonitor.NodeAgent.Changes;

/// <summary>Reads package changes from the current and rotated dpkg logs. The format is described under <c>--log</c> in dpkg(1).</summary>
internal static class DpkgLogReader
{
    private const int MaxLineBytes = 512;

    /// <summary>Returns the log files, oldest first.</summary>
    public static List<FileInfo> FindFiles(string? logDirectory) => Directory.Exists(logDirectory)
        ? [.. new DirectoryInfo(logDirectory).EnumerateFiles("dpkg.log*").OrderBy(file => file.LastWriteTimeUtc)]
        : [];

    /// <param name="zone">The host's time zone. The log contains local times without an offset.</param>
    /// <exception cref="InvalidDataException">The file cannot be decompressed.</exception>
    public static IEnumerable<ChangeEvent> Read(FileInfo file, TimeZoneInfo zone)
    {
        using var raw = new FileStream(file.FullName, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var extension = RotatedLogName.GetCompressionExtension(file.Name);
        using var stream = new BufferedStream(extension.Length > 0 ? RotatedLogName.Decompress(raw, extension) : raw);
        var line = new byte[MaxLineBytes];
        var length = 0;
        for (var next = stream.ReadByte(); next >= 0; next = stream.ReadByte())
        {
            if (next == '\n')
            {
                foreach (var change in Parse(line.AsSpan(0, length), zone))
                {
                    yield return change;
                }

                length = 0;
            }
            else if (next != 0 && length < line.Length) // A crash can leave a run of NUL bytes before the next line.
            {
                line[length++] = (byte)next;
            }
        }
    }

    /// <summary>Returns two events if the local time is ambiguous because daylight saving time ended.</summary>
    private static IEnumerable<ChangeEvent> Parse(ReadOnlySpan<byte> line, TimeZoneInfo zone)
    {
        // Most lines are status lines, which are skipped without allocating.
        if (line.IndexOf(" status "u8) >= 0
            || Encoding.UTF8.GetString(line).Split(' ') is not [var date, var time, var action, var package, var from, var to]
            || action is not ("install" or "upgrade" or "remove")
            || !DateTime.TryParseExact($"{date}T{time}", "s", CultureInfo.InvariantCulture, DateTimeStyles.None, out var local)
            || local.Year is < 1970 or > 9000)
        {
            return [];
        }

        var name = package.Split(':')[0];
        var text = action switch
        {
            "install" => $"package {name} {to} installed",
            "remove" => $"package {name} {from} removed",
            _ when DebianVersion.IsOlder(to, from) => $"package {name} downgraded from {from} to {to}",
            _ => from == to ? $"package {name} {to} reinstalled" : $"package {name} upgraded from {from} to {to}",
        };
        DateTimeOffset[] times = [TimeParser.GetLastOccurrence(local, zone), TimeParser.GetFirstOccurrence(local, zone)];
        return times.Distinct().Select(time => new ChangeEvent
        {
            TimeMs = time.ToUnixTimeMilliseconds(),
            Kind = ChangeEventKind.Package,
            Subject = name,
            Text = text,
        });
    }
}
