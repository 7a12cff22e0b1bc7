using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <param name="TimeUs">The time in Unix microseconds.</param>
/// <param name="Sources">The logs that contain the entry, most specific first. A sender cannot spoof a unit or the kernel.</param>
/// <param name="Message">The unsanitized message, limited to <see cref="LogLineReader.MaxLineBytes"/>.</param>
internal sealed record JournalEntry(long TimeUs, string Cursor, IReadOnlyList<LogSource> Sources, string Message)
{
    /// <summary>Gets whether this is a notice from journald that its rate limit dropped entries.</summary>
    public bool IsDropNotice { get; init; }

    /// <summary>Gets the host, program and process ID, as in <c>web-1 nginx[812]</c>.</summary>
    public string Sender { get; init; } = "";

    /// <summary>Gets whether the message may have been truncated. The limit includes the name of a text field.</summary>
    public bool IsTruncated => Encoding.UTF8.GetByteCount(Message) >= LogLineReader.MaxLineBytes - "MESSAGE=".Length;
}

/// <summary>The exception that is thrown when journalctl exceeds its memory limit while it loads an entry.</summary>
internal sealed class JournalEntryTooLargeException() : IOException("journalctl ran out of memory");

/// <summary>Runs journalctl(1) and parses the Journal Export Format in constant memory.</summary>
internal static class JournalReader
{
    /// <summary>SD_MESSAGE_JOURNAL_DROPPED in sd-messages.h.</summary>
    public const string DroppedMessageId = "a596d6fe7bfa4994828e72309e95d61e";

    /// <summary>SD_MESSAGE_COREDUMP in sd-messages.h.</summary>
    public const string CoreDumpMessageId = "fc2e22bc6ee647b6b90729ab34a250b1";

    /// <summary>
    /// journalctl decompresses every field in full, regardless of the output options. With this RLIMIT_DATA, a huge entry causes ENOMEM
    /// instead of an OOM kill at the helper's limit of 512 MiB. journalctl allocates twice the size of the field.
    /// </summary>
    private const int MemoryLimitKiB = 384 * 1024;

    private const string OutputFields = "MESSAGE,MESSAGE_ID,UNIT,COREDUMP_UNIT,CONTAINER_ID,CONTAINER_NAME,SYSLOG_IDENTIFIER,"
        + "_COMM,_HOSTNAME,_PID,_UID,_SYSTEMD_UNIT,_SYSTEMD_USER_UNIT,_SYSTEMD_SLICE,_TRANSPORT";

    /// <summary>Returns true if journalctl rejected <c>--grep</c>. PCRE2 is an optional dependency of systemd.</summary>
    public static bool IsGrepUnsupported(IOException error) => error.Message.Contains("pattern matching support", StringComparison.Ordinal)
        || error.Message.Contains("PCRE2", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the entries that the arguments select. journalctl is killed when the enumeration ends.</summary>
    /// <param name="onSkippedFile">Receives journalctl's warnings about unreadable files, which are common after a power failure.</param>
    /// <exception cref="IOException">There is no journal, or journalctl is not installed or failed.</exception>
    public static async IAsyncEnumerable<JournalEntry> ReadAsync(
        HelperRequest request,
        IEnumerable<string> arguments,
        Action<string>? onSkippedFile,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var root = request.Root;
        var journalctl = SystemTool.Find(root, "journalctl") ?? throw new IOException("journalctl not found on this node");

        // In export mode, journalctl reports a missing journal as an empty result.
        if (!JournalDirectories.HasJournalFiles(root))
        {
            throw new IOException("no journal files found on this node; check Storage= in journald.conf");
        }

        var namespaces = JournalDirectories.GetNamespaceArguments(root);
        if (namespaces.Length > 0 && root.Length > 0)
        {
            // journalctl ignores --namespace if --root is specified.
            onSkippedFile?.Invoke("journal namespaces were skipped because monitor.agent.root is set");
        }

        string[] rootArguments = root.Length > 0 ? [$"--root={root}"] : [];
        string[] command =
        [
            "/bin/sh", "-c", $"ulimit -d {MemoryLimitKiB} && exec \"$@\"", "sh",
            journalctl.Path, "--no-pager", "--quiet", "--output=export", $"--output-fields={OutputFields}",
            .. rootArguments, .. namespaces, .. arguments,
        ];
        using var process = ChildProcess.Start(
            ChildStartInfo.Create(command, [new("LC_ALL", "C")]) with { Output = ChildStreamMode.Pipe, Error = ChildStreamMode.Pipe });
        var errorTask = ReadErrorAsync(process.StandardError, onSkippedFile, cancellationToken);
        try
        {
            var reader = new LogLineReader(process.StandardOutput);
            var fields = new Dictionary<string, string>(StringComparer.Ordinal);
            while (await ReadFieldsAsync(reader, fields, cancellationToken).ConfigureAwait(false))
            {
                yield return ToEntry(fields, request.Permissions);
            }

            var exitCode = (await process.Exited.WaitAsync(cancellationToken).ConfigureAwait(false)).Code;
            var error = await errorTask.ConfigureAwait(false);

            // journalctl prints no error message if it fails in the middle of an entry.
            if (exitCode == 1 && (error.EndsWith("Cannot allocate memory", StringComparison.Ordinal) || (error, fields.Count) is ("", > 0)))
            {
                throw new JournalEntryTooLargeException();
            }

            // With --grep, exit code 1 without an error message means that nothing matched.
            if (exitCode is not (0 or 1) || (exitCode == 1 && error.Length > 0))
            {
                throw new IOException($"journalctl failed: {(error.Length > 0 ? error : $"exit code {exitCode}")}");
            }
        }
        finally
        {
            process.SendSignal(ChildProcess.SigKill);
            await Task.WhenAll(errorTask, process.Exited).WaitAsync(cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public static async ValueTask<bool> HasEntriesAsync(HelperRequest request, LogSource source, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(request, ["--lines=1", .. JournalArguments.ForSources([source])], onSkippedFile: null, cancellationToken)
                .AnyAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (JournalEntryTooLargeException)
        {
            return true;
        }
    }

    private static async ValueTask<bool> ReadFieldsAsync(
        LogLineReader reader, Dictionary<string, string> fields, CancellationToken cancellationToken)
    {
        fields.Clear();
        while (await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
        {
            if (line.IsEmpty)
            {
                return true;
            }

            if (line.Span.IndexOf((byte)'=') is >= 0 and var separator)
            {
                fields.TryAdd(Encoding.UTF8.GetString(line.Span[..separator]), Encoding.UTF8.GetString(line.Span[(separator + 1)..]));
                continue;
            }

            // A binary field consists of a name line, a 64-bit length, the data and a line feed.
            var name = Encoding.UTF8.GetString(line.Span);
            var header = await reader.ReadBlockAsync(sizeof(long), cancellationToken).ConfigureAwait(false);
            var length = BinaryPrimitives.ReadInt64LittleEndian(header.Span);
            var value = await reader.ReadBlockAsync(length, cancellationToken).ConfigureAwait(false);
            fields.TryAdd(name, Encoding.UTF8.GetString(value.Span));
            await reader.ReadBlockAsync(1, cancellationToken).ConfigureAwait(false);
        }

        return false;
    }

    private static JournalEntry ToEntry(Dictionary<string, string> fields, ActionPermissions permissions)
    {
        var unit = Get("_SYSTEMD_UNIT") ?? "";
        var transport = Get("_TRANSPORT");

        // systemd-coredump drops its privileges before it logs, so its unit is accepted as well as the root user.
        var isCoreDump = Get("MESSAGE_ID") == CoreDumpMessageId
            && (Get("_UID") == "0" || unit.StartsWith("systemd-coredump@", StringComparison.Ordinal));
        string?[] names = [Get("_PID") == "1" ? Get("UNIT") : null, isCoreDump ? Get("COREDUMP_UNIT") : null, unit, Get("_SYSTEMD_SLICE")];
        List<LogSource> sources = transport == "kernel"
            ? [LogSource.Kernel]
            : [.. names.Where(name => !string.IsNullOrEmpty(name)).Select(name => new LogSource(LogSourceKind.Unit, name!))];

        // Container output has its own permission. The journald log drivers set CONTAINER_ID.
        if (fields.ContainsKey("CONTAINER_ID") || ContainerOutputPolicy.IsContainerScope(Get("_SYSTEMD_USER_UNIT") ?? unit))
        {
            sources.RemoveAll(source => !ContainerOutputPolicy.Includes(permissions, source, Get("CONTAINER_NAME") ?? ""));
        }
        else
        {
            sources.Add(LogSource.Journald);
        }

        return new JournalEntry(
            long.Parse(fields.GetValueOrDefault("__REALTIME_TIMESTAMP", "0"), CultureInfo.InvariantCulture),
            fields.GetValueOrDefault("__CURSOR", ""),
            sources,
            fields.GetValueOrDefault("MESSAGE", ""))
        {
            IsDropNotice = transport == "driver" && Get("MESSAGE_ID") == DroppedMessageId,
            Sender = $"{Get("_HOSTNAME")} {Get("SYSLOG_IDENTIFIER") ?? Get("_COMM")}[{Get("_PID")}]".TrimStart(),
        };

        string? Get(string name) => fields.GetValueOrDefault(name);
    }

    private static async Task<string> ReadErrorAsync(Stream stream, Action<string>? onSkippedFile, CancellationToken cancellationToken)
    {
        var reader = new LogLineReader(stream);
        var error = "";
        while (await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
        {
            // See journal_access_check_and_warn() in systemd. --quiet does not suppress these warnings or the hint that follows them.
            var text = Encoding.UTF8.GetString(line.Span);
            if (text.Contains(", ignoring file", StringComparison.Ordinal))
            {
                onSkippedFile?.Invoke(text);
            }
            else if (!text.StartsWith("Use SYSTEMD_LOG_LEVEL=", StringComparison.Ordinal))
            {
                error = text;
            }
        }

        return error;
    }
}
