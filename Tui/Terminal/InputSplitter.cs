namespace ClusterMonitor.Tui.Terminal;

/// <summary>Splits terminal input into characters, escape sequences and pasted texts, however the connection fragments it.</summary>
/// <remarks>
/// Terminal.Gui waits only 50 ms for the rest of a sequence, and would run the remaining bytes of an arrow key as commands. The syntax is
/// that of ECMA-48, section 5.4, with the deviations of rxvt, the Linux console and X10 mouse reports.
/// </remarks>
internal sealed class InputSplitter(TimeProvider time)
{
    public const string PasteStart = "\e[200~";
    public const string PasteEnd = "\e[201~";

    /// <summary>The time after which a lone ESC is the Esc key. It covers one TCP retransmission, which takes at least 200 ms.</summary>
    public static readonly TimeSpan EscapeTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>The time without input after which an incomplete sequence is discarded.</summary>
    public static readonly TimeSpan SequenceTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The time without input after which a paste ends although its end marker is missing.</summary>
    public static readonly TimeSpan PasteTimeout = TimeSpan.FromSeconds(4);

    /// <summary>Terminal.Gui accepts at most 1 MiB, including the end marker.</summary>
    private const int MaxPasteLength = 1_000_000;

    private const char Escape = '\e';
    private const string X10MousePrefix = "\e[M";
    private const int X10MouseLength = 6;

    /// <summary>The length at which a sequence stops growing. It is then longer than any key or response, and is ignored.</summary>
    private const int MaxSequenceLength = 256;

    private readonly Decoder _decoder = Encoding.UTF8.GetDecoder();
    private readonly Queue<string> _completed = new();
    private string _pending = "";
    private StringBuilder? _paste;
    private long _lastInputTimestamp;
    private bool _hasEscapeExpired;
    private bool _isAwaitingResponse;

    /// <summary>The time until <see cref="ExpirePending"/> must be called, or null if no sequence is incomplete.</summary>
    public TimeSpan? TimeUntilExpiration => Timeout - time.GetElapsedTime(_lastInputTimestamp);

    private TimeSpan? Timeout => (_paste, _pending.Length) switch
    {
        (not null, _) => PasteTimeout,
        (_, 0) => null,
        _ when _isAwaitingResponse => TerminalFlowController.ResponseTimeout,
        (_, 1) => EscapeTimeout,
        _ => SequenceTimeout,
    };

    public void Append(ReadOnlySpan<byte> bytes)
    {
        // Nobody types two keys in one write, so these bytes are the rest of a sequence that was delayed beyond the timeout.
        if (_hasEscapeExpired && bytes is [(byte)'[' or (byte)'O', _, ..] && time.GetElapsedTime(_lastInputTimestamp) < SequenceTimeout)
        {
            _pending = "\e";
        }

        _hasEscapeExpired = false;
        _isAwaitingResponse = false;
        _lastInputTimestamp = time.GetTimestamp();

        // A terminal sends Alt and a letter in one write, so a letter that arrives later was typed after the Esc key.
        if (_pending is [Escape] && bytes is [not ((byte)'[' or (byte)']' or (byte)'O' or (byte)'\t'), ..])
        {
            Complete();
        }

        foreach (var value in bytes)
        {
            if (_pending.Length == 0 || !TryContinueSequence((char)value))
            {
                AppendText(value);
            }
        }
    }

    /// <summary>
    /// Extends an elapsed timeout once, and returns true if the caller must now send a status request. A connection delivers input in
    /// order, so the rest of a delayed sequence arrives before the response, whose own ESC ends the sequence otherwise.
    /// </summary>
    public bool TryAwaitResponse()
    {
        if (_isAwaitingResponse || _paste is not null || TimeUntilExpiration is not { Ticks: <= 0 })
        {
            return false;
        }

        _isAwaitingResponse = true;
        return true;
    }

    /// <summary>Ends an incomplete sequence whose timeout has elapsed. Call this method only if no input is waiting to be read.</summary>
    public void ExpirePending()
    {
        if (TimeUntilExpiration <= TimeSpan.Zero)
        {
            _hasEscapeExpired = _pending is [Escape];
            Abort();
            EndPaste();
        }
    }

    /// <summary>Returns the next character, escape sequence or paste with its markers, or null if there is none.</summary>
    public string? Dequeue() => _completed.TryDequeue(out var input) ? input : null;

    private void AppendText(byte value)
    {
        // An invalid byte can yield a replacement character in addition to the one that it starts.
        Span<char> buffer = stackalloc char[4];
        var text = buffer[.._decoder.GetChars([value], buffer, flush: false)];
        foreach (var rune in text.EnumerateRunes())
        {
            if (rune.Value == Escape)
            {
                _pending = "\e";
            }
            else
            {
                Add(rune.ToString());
            }
        }
    }

    /// <summary>Returns false if the byte does not belong to the pending sequence, which is then aborted.</summary>
    private bool TryContinueSequence(char next)
    {
        if (_pending is [Escape, ']', .., Escape] && next != '\\')
        {
            // The ESC does not start a string terminator, so it starts the next sequence.
            _pending = "\e";
        }

        if (!CanContinueWith(next))
        {
            Abort();
            return false;
        }

        var isLast = IsLastByte(next);
        if (_pending.Length < MaxSequenceLength || isLast || next == Escape)
        {
            _pending += next;
        }

        if (isLast)
        {
            Complete();
        }

        return true;
    }

    private bool CanContinueWith(char next) => _pending switch
    {
        [Escape] => next != Escape && char.IsAscii(next),
        "\e]" => char.IsAsciiDigit(next),
        [Escape, ']', ..] => next is >= ' ' or '\a' or Escape,

        // A coordinate beyond column 223 is reported as 0.
        [Escape, '[', 'M', ..] => next is >= ' ' or '\0',
        _ => next is >= ' ' and <= '~',
    };

    private bool IsLastByte(char next) => _pending switch
    {
        [Escape] => next is not ('[' or ']' or 'O'),
        [Escape, ']', ..] => next == '\a' || _pending[^1] == Escape,
        "\e[" when next is '[' or 'M' => false,
        _ when _pending.StartsWith(X10MousePrefix, StringComparison.Ordinal) => _pending.Length + 1 == X10MouseLength,

        // rxvt ends shifted keys with $, which is an intermediate byte in other sequences.
        [Escape, '[', >= '0' and <= '9', ..] when next == '$' => !_pending.Contains(';', StringComparison.Ordinal),
        _ => next >= '@',
    };

    /// <summary>Discards an incomplete sequence. ESC on its own is kept, because it is the Esc key.</summary>
    private void Abort()
    {
        if (_pending is [Escape])
        {
            Complete();
        }

        _pending = "";
    }

    private void Complete()
    {
        Add(_pending);
        _pending = "";
    }

    private void Add(string input)
    {
        if (input == PasteEnd)
        {
            EndPaste();
        }
        else if (input == PasteStart)
        {
            _paste ??= new StringBuilder();
        }
        else if (_paste is null)
        {
            _completed.Enqueue(input);
        }
        else if (input[0] != Escape && _paste.Length < MaxPasteLength)
        {
            _paste.Append(input);
        }
    }

    private void EndPaste()
    {
        if (_paste is not null)
        {
            _completed.Enqueue($"{PasteStart}{_paste}{PasteEnd}");
            _paste = null;
        }
    }
}
