using System.Buffers;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Searches a body for the expected text while it arrives: however long it is, it takes little memory.</summary>
internal sealed partial class HttpBody(HttpExpected expected, HttpContentHeaders headers, bool isKept)
{
    /// <summary>Only this much of a longer body is read.</summary>
    public const int MostRead = 4 * 1024 * 1024;

    /// <summary>Size of the part that is kept to find a version.</summary>
    private const int MostKept = 512 * 1024;

    private const int BufferBytes = 16 * 1024;

    /// <summary>How long an answer that may have no end is read on after all that is expected was in it.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private readonly TextFinder _text = new(expected.Text, LabelOf(headers));
    private readonly JsonFinder? _json = expected.JsonPath.Length > 0 ? new JsonFinder(expected.JsonPath, LabelOf(headers)) : null;
    private readonly MemoryStream? _kept = isKept ? new MemoryStream() : null;
    private string? _badJson;
    private long _sent;
    private bool _isCut;

    /// <summary>The value at the expected place in JSON; null: none.</summary>
    public string? JsonValue => _json?.Value;

    /// <summary>At most <see cref="MostKept"/> of it.</summary>
    public string Beginning
    {
        get
        {
            var bytes = _kept is null ? [] : _kept.GetBuffer().AsSpan(0, (int)_kept.Length);
            var (encoding, mark) = PageEncoding.Find(LabelOf(headers), bytes, isAll: true)!.Value;
            return encoding.GetString(bytes[mark..]);
        }
    }

    /// <summary>Whether nothing that follows can change how the body is judged.</summary>
    private bool IsSettled => _text.IsFound && (_json is null || _json.IsDone || _badJson is not null)
        && _sent >= expected.MinBytes && (expected.MaxBytes == 0 || _sent > expected.MaxBytes) && _kept is null;

    /// <summary>
    /// Whether it may go on for ever, as radio, cameras and events do. A page of which nothing special is expected is expected to end.
    /// </summary>
    private bool MayBeEndless => !(headers.ContentLength <= MostRead)
        && (expected.Text.Length > 0 || _json is not null || expected.MinBytes > 0
            || headers.ContentType?.MediaType is not ("text/html" or "application/xhtml+xml" or "application/json"));

    /// <summary>Reads until its end, until it is too long, or until an endless one has shown all that is expected.</summary>
    public async Task ReadAsync(Stream stream, ProbeContext look)
    {
        var body = new DecompressedBody(stream, headers.ContentEncoding, MostRead);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(look.Stop);
        var settledUs = 0L;
        try
        {
            int read;
            do
            {
                if (settledUs == 0 && MayBeEndless && IsSettled)
                {
                    settledUs = look.ElapsedUs;
                    patience.CancelAfter(Grace);
                }

                read = await body.ReadAsync(buffer, patience.Token).ConfigureAwait(false);
                _sent = body.Sent;
                _isCut = body.IsCut;
                Take(buffer.AsSpan(0, read), isLast: read == 0 && !_isCut);
            }
            while (read > 0);
        }
        catch (OperationCanceledException) when (settledUs > 0 && patience.IsCancellationRequested)
        {
            look.Result.Phases.AllUs = settledUs;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public void Judge()
    {
        // If a body was not read to its end, its header may have the size.
        var size = _isCut ? Math.Max(_sent, headers.ContentLength ?? 0) : _sent;
        var about = _isCut && headers.ContentLength is null ? "at least " : "";
        if (size < expected.MinBytes)
        {
            throw CheckException.Bad($"the body has {about}{size} bytes; expected at least {expected.MinBytes}");
        }

        if (expected.MaxBytes > 0 && size > expected.MaxBytes)
        {
            throw CheckException.Bad($"the body has {about}{size} bytes; expected at most {expected.MaxBytes}");
        }

        if (!_text.IsFound)
        {
            throw CheckException.Bad($"{ReasonText.Quote(expected.Text)} is not in the {(_isCut ? "first 4 MiB of the " : "")}body{Packed()}");
        }

        JudgeJson();
    }

    /// <summary>Names a way of packing that agents can't undo.</summary>
    private string Packed() => headers.ContentEncoding.Where(c => !DecompressedBody.Knows(c)).ToList() is { Count: > 0 } unknown
        ? $", which came packed as {ReasonText.Quote(string.Join(", ", unknown))}"
        : "";

    private void JudgeJson()
    {
        if (_json is null)
        {
            return;
        }

        if (_json.Value is not { } value)
        {
            throw CheckException.Bad(_badJson ?? $"the body has no {expected.JsonPath}");
        }

        if (expected.JsonValue.Length > 0 && value != expected.JsonValue)
        {
            throw CheckException.Bad($"{expected.JsonPath} is {ReasonText.Quote(value)}; expected {ReasonText.Quote(expected.JsonValue)}");
        }
    }

    private void Take(ReadOnlySpan<byte> part, bool isLast)
    {
        _text.Read(part, isLast);
        if (_kept is not null)
        {
            _kept.Write(part[..Math.Min(part.Length, MostKept - (int)_kept.Length)]);
        }

        try
        {
            if (_badJson is null)
            {
                _json?.Read(part, isLast);
            }
        }
        catch (JsonException e)
        {
            _badJson = part.TrimStart(" \t\r\n"u8).StartsWith("<"u8)
                ? $"the body is no JSON, it starts with {ReasonText.Quote(Encoding.UTF8.GetString(part).Trim().Split('\n')[0].Trim())}"
                : $"the body is no JSON: {e.Message}";
        }
    }

    // .NET gives no type if anything about it is wrong, such as a second charset.
    private static string? LabelOf(HttpContentHeaders headers) =>
        headers.NonValidated.TryGetValues("Content-Type", out var types) && Charset().Match(types.ToString()) is { Success: true } named
            ? named.Groups[1].Value
            : null;

    [GeneratedRegex(@"[;,\s]charset\s*=\s*[""']?([^\s""',;]+)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Charset();
}
