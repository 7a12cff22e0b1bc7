using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.PromQL;

internal enum Re2OpCode
{
    /// <summary>Consumes a code point that passes the test. X is the number of ranges that the test compares.</summary>
    Character,

    /// <summary>Continues at the relative offsets X and Y, and prefers X.</summary>
    Split,

    /// <summary>Continues at the relative offset X.</summary>
    Jump,

    /// <summary>Records the position in capture slot X.</summary>
    Save,

    /// <summary>Tests the position. X is one of the characters <c>A</c>, <c>z</c>, <c>^</c>, <c>$</c>, <c>b</c> and <c>B</c>.</summary>
    Assert,
}

internal readonly record struct Re2Instruction(Re2OpCode OpCode, int X, int Y = 0, Func<int, bool>? Test = null);

/// <summary>Compiles RE2 syntax to the instructions of a Thompson NFA.</summary>
internal sealed partial class Re2Compiler(string pattern)
{
    private const int MaxRepeat = 1_000;

    /// <summary>The POSIX classes, as pairs of first and last characters.</summary>
    private static readonly Dictionary<string, string> PosixClasses = new(StringComparer.Ordinal)
    {
        ["alnum"] = "09AZaz",
        ["alpha"] = "AZaz",
        ["ascii"] = "\0\u007F",
        ["blank"] = "\t\t  ",
        ["cntrl"] = "\0\u001F\u007F\u007F",
        ["digit"] = "09",
        ["graph"] = "!~",
        ["lower"] = "az",
        ["print"] = " ~",
        ["punct"] = "!/:@[`{~",
        ["space"] = "\t\r  ",
        ["upper"] = "AZ",
        ["word"] = "09AZ__az",
        ["xdigit"] = "09AFaf",
    };

    /// <summary>The abbreviations of the values of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[] Categories =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    private int _position;

    /// <summary>The flags that are set. As in Prometheus, a dot matches a line break by default.</summary>
    private string _flags = "s";

    /// <summary>Gets the name of each capturing group. Unnamed groups have an empty name.</summary>
    public List<string> GroupNames { get; } = [];

    /// <summary>Gets an upper bound of the number of steps that matching takes for each character.</summary>
    public int Size { get; private set; }

    private ReadOnlySpan<char> Rest => pattern.AsSpan(_position);

    /// <exception cref="PromQLException">The pattern is invalid or too large.</exception>
    public Re2Instruction[] Compile()
    {
        var program = ReadAlternation(0);
        return Rest.IsEmpty ? [.. program] : throw CreateError("unexpected )");
    }

    private static PromQLException CreateError(string problem) => new(QueryErrorKind.BadData, $"invalid regular expression: {problem}");

    private static Func<int, bool> CreateRanges(string pairs) => c =>
    {
        for (var i = 0; i < pairs.Length; i += 2)
        {
            if (c >= pairs[i] && c <= pairs[i + 1])
            {
                return true;
            }
        }

        return false;
    };

    [GeneratedRegex(@"\G\{([0-9]{1,9})(,([0-9]{0,9}))?\}")]
    private static partial Regex RepeatRegex();

    [GeneratedRegex(@"\G\?(?:P?<([0-9A-Za-z_]+)>|([imsU]*)(?:-([imsU]+))?([:)]))")]
    private static partial Regex GroupOptionsRegex();

    [GeneratedRegex(@"\G(?:\[:(\^?)([a-z]+):\]|\\([dDsSwW])|\\([pP])(?:\{(\^?)(\w{1,32})\}|(\w)))")]
    private static partial Regex NamedClassRegex();

    [GeneratedRegex(@"\G(?:x\{([0-9A-Fa-f]{1,6})\}|x([0-9A-Fa-f]{2})|(0[0-7]{0,2}|[1-7][0-7]{1,2}))")]
    private static partial Regex NumericEscapeRegex();

    private bool TryRead(string text)
    {
        var isAt = Rest.StartsWith(text);
        _position += isAt ? text.Length : 0;
        return isAt;
    }

    private GroupCollection? TryRead(Regex regex)
    {
        var match = regex.Match(pattern, _position);
        _position += match.Length;
        return match.Success ? match.Groups : null;
    }

    private bool HasFlag(char flag) => _flags.Contains(flag, StringComparison.Ordinal);

    private void Grow(int size)
    {
        if ((Size += size) > PromQLLimits.MaxPatternSize)
        {
            throw new PromQLException(QueryErrorKind.BadData, "the regular expression is too large; simplify it");
        }
    }

    private Re2Instruction Emit(Re2OpCode opCode, int x, int y = 0, Func<int, bool>? test = null)
    {
        Grow(opCode == Re2OpCode.Character ? x : 1);
        return new Re2Instruction(opCode, x, y, test);
    }

    private List<Re2Instruction> ReadAlternation(int depth)
    {
        List<Re2Instruction> result = [];
        List<int> jumps = [];
        var branch = ReadSequence(depth);
        for (; TryRead("|"); branch = ReadSequence(depth))
        {
            result.AddRange([Emit(Re2OpCode.Split, 1, branch.Count + 2), .. branch, Emit(Re2OpCode.Jump, 0)]);
            jumps.Add(result.Count - 1);
        }

        result.AddRange(branch);
        foreach (var index in jumps)
        {
            result[index] = result[index] with { X = result.Count - index };
        }

        return result;
    }

    private List<Re2Instruction> ReadSequence(int depth)
    {
        List<Re2Instruction> result = [];
        var isQuoted = false;
        while (!Rest.IsEmpty && (isQuoted || Rest[0] is not ('|' or ')')))
        {
            isQuoted = isQuoted || TryRead(@"\Q");
            var atom = !isQuoted ? ReadAtom(depth) : Rest.IsEmpty || Rest.StartsWith(@"\E") ? [] : CreateLiteral(ReadCodePoint());
            isQuoted = isQuoted && !TryRead(@"\E");
            result.AddRange(!isQuoted && TryReadRepeat() is var (min, max) ? Repeat(atom, min, max) : atom);
        }

        return result;
    }

    private (int Min, int? Max)? TryReadRepeat()
    {
        if (!Rest.StartsWith('{') || TryRead(RepeatRegex()) is not { } groups)
        {
            return TryRead("*") ? (0, null) : TryRead("+") ? (1, null) : TryRead("?") ? (0, 1) : null;
        }

        var min = int.Parse(groups[1].ValueSpan, CultureInfo.InvariantCulture);
        int? max = !groups[2].Success ? min : groups[3].Length == 0 ? null : int.Parse(groups[3].ValueSpan, CultureInfo.InvariantCulture);
        return min > MaxRepeat || max > MaxRepeat || max < min
            ? throw CreateError($"repeat counts must be in ascending order and at most {MaxRepeat:N0}")
            : (min, max);
    }

    private List<Re2Instruction> Repeat(List<Re2Instruction> atom, int min, int? max)
    {
        var isLazy = TryRead("?") != HasFlag('U');
        var count = max ?? Math.Max(min, 1);
        Grow(Math.Max(0, count - 1) * Math.Max(1, atom.Sum(i => i.OpCode == Re2OpCode.Character ? i.X : 1)));
        var length = (count * atom.Count) + (count - min) + (max is null ? 1 : 0);
        var result = new List<Re2Instruction>(length);
        for (var i = 0; i < count; i++)
        {
            if (i >= min)
            {
                result.Add(Split(1, length - result.Count));
            }

            result.AddRange(atom);
        }

        if (max is null)
        {
            result.Add(Split(-atom.Count, 1));
        }

        return result;

        Re2Instruction Split(int more, int done) => isLazy ? Emit(Re2OpCode.Split, done, more) : Emit(Re2OpCode.Split, more, done);
    }

    private List<Re2Instruction> ReadAtom(int depth)
    {
        if (Rest is ['\\', 'A' or 'z' or 'b' or 'B', ..])
        {
            _position += 2;
            return [Emit(Re2OpCode.Assert, pattern[_position - 1])];
        }

        if (TryReadRepeat() is not null)
        {
            throw CreateError("a repetition operator must follow a character or group");
        }

        if (TryRead("("))
        {
            return ReadGroup(depth + 1);
        }

        if (TryRead("["))
        {
            return ReadClass();
        }

        if (TryRead("."))
        {
            return [Emit(Re2OpCode.Character, 1, test: HasFlag('s') ? static _ => true : static c => c != '\n')];
        }

        if (TryRead("^"))
        {
            return [Emit(Re2OpCode.Assert, HasFlag('m') ? '^' : 'A')];
        }

        if (TryRead("$"))
        {
            return [Emit(Re2OpCode.Assert, HasFlag('m') ? '$' : 'z')];
        }

        if (TryReadNamedClass() is { } test)
        {
            return [Emit(Re2OpCode.Character, 1, test: test)];
        }

        return CreateLiteral(ReadCharacter());
    }

    private List<Re2Instruction> ReadGroup(int depth)
    {
        var outerFlags = _flags;
        var options = !Rest.StartsWith('?') ? null
            : TryRead(GroupOptionsRegex()) ?? throw CreateError("unknown syntax after (?; lookaround is not supported");
        var isCapturing = options is null || options[1].Success;
        if (isCapturing)
        {
            GroupNames.Add(options?[1].Value ?? "");
        }
        else
        {
            _flags = string.Concat(_flags.Union(options![2].Value).Except(options[3].Value));
            if (options[4].Value == ")")
            {
                return [];
            }
        }

        var slot = GroupNames.Count * 2;
        var body = depth <= PromQLLimits.MaxDepth
            ? ReadAlternation(depth)
            : throw CreateError($"more than {PromQLLimits.MaxDepth} nested groups");
        _flags = TryRead(")") ? outerFlags : throw CreateError("missing )");
        return isCapturing ? [Emit(Re2OpCode.Save, slot), .. body, Emit(Re2OpCode.Save, slot + 1)] : body;
    }

    private List<Re2Instruction> ReadClass()
    {
        var isNegated = TryRead("^");
        List<Func<int, bool>> tests = [];
        do
        {
            Grow(1);
            tests.Add(Rest.IsEmpty ? throw CreateError("missing ]") : TryReadNamedClass() ?? ReadRange());
        }
        while (!TryRead("]"));

        return [new Re2Instruction(Re2OpCode.Character, tests.Count, Test: c => Contains(c) != isNegated)];

        bool Contains(int c)
        {
            foreach (var test in tests)
            {
                if (test(c))
                {
                    return true;
                }
            }

            return false;
        }
    }

    private Func<int, bool> ReadRange()
    {
        var first = ReadCharacter();
        var last = Rest is ['-', not ']', ..] && TryRead("-") ? ReadCharacter() : first;
        return first <= last ? ApplyCase(c => c >= first && c <= last) : throw CreateError("a character range is in reverse order");
    }

    /// <summary>Reads a POSIX, Perl or Unicode class. In RE2, the Perl classes match only ASCII.</summary>
    private Func<int, bool>? TryReadNamedClass()
    {
        if (Rest[0] is not ('[' or '\\') || TryRead(NamedClassRegex()) is not { } groups)
        {
            return null;
        }

        var name = groups[2].Value + groups[6].Value + groups[7].Value;
        var categories = Array.ConvertAll(Categories, category => name == "Any" || category.StartsWith(name, StringComparison.Ordinal));
        var test = ApplyCase(groups[3].Value switch
        {
            "d" or "D" => CreateRanges(PosixClasses["digit"]),
            "w" or "W" => CreateRanges(PosixClasses["word"]),
            "s" or "S" => CreateRanges("\t\n\f\r  "),
            _ when groups[2].Success && PosixClasses.TryGetValue(name, out var pairs) => CreateRanges(pairs),
            _ when groups[4].Success && Array.IndexOf(categories, true) >= 0 => c => categories[(int)CharUnicodeInfo.GetUnicodeCategory(c)],
            _ => throw CreateError($"unsupported character class {FreeTextTruncator.Truncate(groups[0].Value)}"),
        });
        var isNegated = (groups[3].Value + groups[4].Value).Any(char.IsUpper) != (groups[1].Length + groups[5].Length > 0);
        return isNegated ? c => !test(c) : test;
    }

    private int ReadCharacter()
    {
        if (!TryRead(@"\"))
        {
            return ReadCodePoint();
        }

        if (TryRead(NumericEscapeRegex()) is { } number)
        {
            return Convert.ToInt32(number[1].Value + number[2].Value + number[3].Value, number[3].Success ? 8 : 16);
        }

        return (Rest.IsEmpty ? throw CreateError("trailing backslash") : pattern[_position++]) switch
        {
            'a' => '\a',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            >= '1' and <= '9' => throw CreateError("backreferences are not supported"),
            var c => char.IsAscii(c) && !char.IsAsciiLetter(c) ? c : throw CreateError($@"unknown escape sequence \{c}"),
        };
    }

    private int ReadCodePoint()
    {
        _ = Rune.DecodeFromUtf16(Rest, out var rune, out var length);
        _position += length;
        return rune.Value;
    }

    private List<Re2Instruction> CreateLiteral(int literal) => [Emit(Re2OpCode.Character, 1, test: ApplyCase(c => c == literal))];

    private Func<int, bool> ApplyCase(Func<int, bool> test) => HasFlag('i')
        ? c => test(c) || test(Rune.ToLowerInvariant(new Rune(c)).Value) || test(Rune.ToUpperInvariant(new Rune(c)).Value)
        : test;
}
