using System.Buffers;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Receives the lines of a response in the Prometheus text format.</summary>
internal interface IExpositionHandler
{
    void ReadSample(in SampleLine sample);

    void ReadComment(ReadOnlySpan<char> line)
    {
    }

    void SkipInvalidLine(int lineNumber)
    {
    }
}

/// <summary>Streams a response in the Prometheus or OpenMetrics text format through a fixed-size buffer.</summary>
internal sealed class ExpositionReader
{
    public const int MaxBodyLength = 16 << 20;
    public const int MaxLineLength = 32 << 10;

    // Stops reading a large response early if it is clearly in another format.
    private const int MaxExcessInvalidLines = 100;

    private readonly IExpositionHandler _handler;
    private int _lineNumber;
    private int _sampleCount;
    private int _invalidCount;

    private ExpositionReader(IExpositionHandler handler) => _handler = handler;

    /// <exception cref="InvalidDataException">The response exceeds a limit, or most of its lines are invalid.</exception>
    public static async Task ReadAsync(Stream body, IExpositionHandler handler, CancellationToken cancellationToken)
    {
        var reader = new ExpositionReader(handler);
        using var text = new StreamReader(body, leaveOpen: true);
        var chars = ArrayPool<char>.Shared.Rent(MaxLineLength);
        try
        {
            var totalLength = 0;
            var length = 0;
            while (await text.ReadAsync(chars.AsMemory(length..MaxLineLength), cancellationToken).ConfigureAwait(false)
                is > 0 and var count)
            {
                // A read completes without checking the token if data is already buffered.
                cancellationToken.ThrowIfCancellationRequested();
                totalLength += count;
                if (totalLength > MaxBodyLength)
                {
                    throw new InvalidDataException($"the response exceeds {MaxBodyLength >> 20} MiB");
                }

                length += count;
                var end = chars.AsSpan(0, length).LastIndexOf('\n') + 1;
                reader.ReadLines(chars.AsSpan(0, end));
                chars.AsSpan(end..length).CopyTo(chars);
                length -= end;
                if (length == MaxLineLength)
                {
                    throw new InvalidDataException($"the response contains a line longer than {MaxLineLength >> 10} KiB");
                }
            }

            reader.ReadLines(chars.AsSpan(0, length));
            reader.ThrowIfMostlyInvalid(tolerance: 0);
        }
        finally
        {
            ArrayPool<char>.Shared.Return(chars);
        }
    }

    private void ReadLines(ReadOnlySpan<char> text)
    {
        while (!text.IsEmpty)
        {
            var length = text.IndexOf('\n') is >= 0 and var end ? end + 1 : text.Length;
            var line = text[..length].Trim();
            text = text[length..];
            _lineNumber++;
            if (line is ['#', ..])
            {
                _handler.ReadComment(line);
            }
            else if (SampleLine.TryParse(line, out var sample))
            {
                _sampleCount++;
                _handler.ReadSample(sample);
            }
            else if (!line.IsEmpty)
            {
                _invalidCount++;
                ThrowIfMostlyInvalid(MaxExcessInvalidLines);
                _handler.SkipInvalidLine(_lineNumber);
            }
        }
    }

    private void ThrowIfMostlyInvalid(int tolerance)
    {
        if (_invalidCount > _sampleCount + tolerance)
        {
            throw new InvalidDataException("the response is not in the Prometheus text format; check the path");
        }
    }
}
