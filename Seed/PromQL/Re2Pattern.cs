namespace ClusterMonitor.Seed.PromQL;

/// <summary>A fully anchored RE2 pattern. Matching takes linear time in the length of the input. Instances are thread-safe.</summary>
/// <remarks>
/// The non-backtracking engine of .NET is not used because a short pattern can take it seconds and megabytes to compile, and its state
/// cache grows with the input.
/// </remarks>
internal sealed class Re2Pattern
{
    /// <summary>Each thread of a match has its own copy of the captures.</summary>
    private const int MaxCapturedGroups = 100;

    private readonly string _pattern;

    /// <summary>Repetition can make a program much larger than its pattern, and thousands of rules keep their patterns.</summary>
    private readonly WeakReference<Re2Instruction[]> _program;

    /// <exception cref="PromQLException">The pattern is invalid or too large.</exception>
    public Re2Pattern(string pattern)
    {
        var compiler = new Re2Compiler(pattern);
        _pattern = pattern;
        _program = new WeakReference<Re2Instruction[]>(compiler.Compile());
        GroupNames = ["", .. compiler.GroupNames];
        Size = compiler.Size;
    }

    /// <summary>Gets the name of each group by its number. Group 0 is the whole input.</summary>
    public ImmutableArray<string> GroupNames { get; }

    /// <inheritdoc cref="Re2Compiler.Size"/>
    public int Size { get; }

    /// <summary>Returns the test of a label value and its <see cref="Size"/>. Common patterns are not compiled.</summary>
    /// <exception cref="PromQLException">The pattern is invalid or too large.</exception>
    public static (Func<string, bool> IsMatch, int Size) CreatePredicate(string pattern)
    {
        Func<string, bool>? isMatch = pattern switch
        {
            ".*" => static _ => true,
            ".+" => static value => value.Length > 0,
            _ when TryParseLiterals(pattern) is { } literals => literals.Contains,
            _ => null,
        };
        if (isMatch is not null)
        {
            return (isMatch, 0);
        }

        var compiled = new Re2Pattern(pattern);
        return (value => compiled.Run(value, [], CancellationToken.None) is not null, compiled.Size);
    }

    /// <summary>Returns the text of each group by its number, or null if the input does not match.</summary>
    /// <exception cref="PromQLException">The pattern has too many groups.</exception>
    public string[]? Match(string input, CancellationToken cancellationToken)
    {
        if (GroupNames.Length > MaxCapturedGroups + 1)
        {
            throw new PromQLException(
                QueryErrorKind.BadData, $"the regular expression has more than {MaxCapturedGroups} groups; use (?:...) for the others");
        }

        var empty = new int[GroupNames.Length * 2];
        empty[1] = input.Length;
        return Run(input, empty, cancellationToken) is { } slots ? [.. slots.Chunk(2).Select(range => input[range[0]..range[1]])] : null;
    }

    /// <summary>Parses alternatives such as <c>(web\-1|web\-2)</c>, which Grafana generates for a variable with many values.</summary>
    private static HashSet<string>? TryParseLiterals(string pattern)
    {
        var text = pattern is ['(', .. var inner, ')'] ? inner : pattern;
        var literals = new HashSet<string>(StringComparer.Ordinal);
        var literal = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '|')
            {
                literals.Add(literal.ToString());
                literal.Clear();
            }
            else if (text[i] == '\\' && i + 1 < text.Length && char.IsAscii(text[i + 1]) && !char.IsAsciiLetterOrDigit(text[i + 1]))
            {
                literal.Append(text[++i]);
            }
            else if (@"\.+*?()[]{}^$".Contains(text[i], StringComparison.Ordinal))
            {
                return null;
            }
            else
            {
                literal.Append(text[i]);
            }
        }

        literals.Add(literal.ToString());
        return literals;
    }

    private static bool IsAt(int assertion, string input, int position) => assertion switch
    {
        'A' => position == 0,
        'z' => position == input.Length,
        '^' => position == 0 || input[position - 1] == '\n',
        '$' => position == input.Length || input[position] == '\n',
        _ => (IsWord(input, position - 1) != IsWord(input, position)) == (assertion == 'b'),
    };

    private static bool IsWord(string input, int index) =>
        index >= 0 && index < input.Length && (char.IsAsciiLetterOrDigit(input[index]) || input[index] == '_');

    /// <summary>Runs all threads of the NFA in lockstep and in order of priority (Pike's algorithm).</summary>
    /// <param name="initialSlots">The start and end of each group, or an empty array to capture nothing.</param>
    /// <returns>The slots of the preferred match, or null.</returns>
    private int[]? Run(string input, int[] initialSlots, CancellationToken cancellationToken)
    {
        if (!_program.TryGetTarget(out var program))
        {
            _program.SetTarget(program = new Re2Compiler(_pattern).Compile());
        }

        // An instruction runs at most once per position. Positions are stored plus one, so that 0 means never.
        var visitedAt = program.Length <= 256 ? stackalloc int[program.Length] : new int[program.Length];
        var pending = new Stack<(int Index, int[] Slots)>();
        List<(int Index, int[] Slots)> advanced = [(0, initialSlots)];
        for (int position = 0, length; advanced.Count > 0; position += length)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _ = Rune.DecodeFromUtf16(input.AsSpan(position), out var rune, out length);
            for (var i = advanced.Count - 1; i >= 0; i--)
            {
                pending.Push(advanced[i]);
            }

            advanced.Clear();
            while (pending.TryPop(out var thread))
            {
                var (index, slots) = thread;
                if (index == program.Length && position == input.Length)
                {
                    return slots;
                }

                if (index == program.Length || visitedAt[index] == position + 1)
                {
                    continue;
                }

                visitedAt[index] = position + 1;
                var (opCode, x, y, test) = program[index];
                switch (opCode)
                {
                    case Re2OpCode.Character when length > 0 && test!(rune.Value):
                        advanced.Add((index + 1, slots));
                        break;
                    case Re2OpCode.Split:
                        pending.Push((index + y, slots));
                        pending.Push((index + x, slots));
                        break;
                    case Re2OpCode.Jump:
                        pending.Push((index + x, slots));
                        break;
                    case Re2OpCode.Save:
                        pending.Push((index + 1, slots.Length == 0 ? slots : [.. slots.AsSpan(0, x), position, .. slots.AsSpan(x + 1)]));
                        break;
                    case Re2OpCode.Assert when IsAt(x, input, position):
                        pending.Push((index + 1, slots));
                        break;
                }
            }
        }

        return null;
    }
}
