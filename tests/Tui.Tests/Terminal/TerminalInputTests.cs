using System.Diagnostics;
using System.Drawing;
using System.Text;
using System.Text.RegularExpressions;
using ClusterMonitor.Tui.Terminal;

namespace ClusterMonitor.Tui.Tests.Terminal;

/// <summary>Sends bytes through the splitter, the translator and the parser of Terminal.Gui to the dashboard window.</summary>
public sealed class TerminalInputTests : WindowTestBase
{
    private static readonly string[] Terminals = ["xterm", "tmux", "screen", "rxvt", "rxvt-unicode", "linux", "putty", "vt220"];

    /// <summary>The keys that must work, by their capability in terminfo(5) and user_caps(5).</summary>
    private static readonly Dictionary<string, Key> RequiredKeys = new()
    {
        ["kcuu1"] = Key.CursorUp,
        ["kcud1"] = Key.CursorDown,
        ["kcub1"] = Key.CursorLeft,
        ["kcuf1"] = Key.CursorRight,
        ["khome"] = Key.Home,
        ["kend"] = Key.End,
        ["kpp"] = Key.PageUp,
        ["knp"] = Key.PageDown,
        ["kich1"] = Key.InsertChar,
        ["kdch1"] = Key.Delete,
        ["kbs"] = Key.Backspace,
        ["kent"] = Key.Enter,
        ["kcbt"] = Key.Tab.WithShift,
        ["kcbt2"] = Key.Tab.WithShift,
        ["kLFT"] = Key.CursorLeft.WithShift,
        ["kRIT"] = Key.CursorRight.WithShift,
        ["kLFT5"] = Key.CursorLeft.WithCtrl,
        ["kRIT5"] = Key.CursorRight.WithCtrl,
        ["kspd"] = Key.Z.WithCtrl,
        ["kpADD"] = '+',
        ["kpSUB"] = '-',
        ["kpMUL"] = '*',
        ["kpDIV"] = '/',
        ["kpDOT"] = '.',
        ["kpCMA"] = ',',
        ["kpZRO"] = '0',

        // Emulators on serial consoles have TERM=vt220, and send the codes of Find and Select for Home and End.
        ["kfnd"] = Key.Home,
        ["kslt"] = Key.End,
    };

    /// <summary>The labels of the keys whose capabilities can end in a digit for the modifiers.</summary>
    private static readonly Dictionary<string, Key> ModifiedKeys = new()
    {
        ["kUP"] = Key.CursorUp,
        ["kri"] = Key.CursorUp,
        ["kDN"] = Key.CursorDown,
        ["kind"] = Key.CursorDown,
        ["kLFT"] = Key.CursorLeft,
        ["kRIT"] = Key.CursorRight,
        ["kHOM"] = Key.Home,
        ["kFND"] = Key.Home,
        ["kEND"] = Key.End,
        ["kel"] = Key.End,
        ["kPRV"] = Key.PageUp,
        ["kNXT"] = Key.PageDown,
        ["kIC"] = Key.InsertChar,
        ["kDC"] = Key.Delete,
    };

    private readonly ManualTimeProvider _time = new(SampleFleet.Now);
    private readonly InputSplitter _splitter;
    private readonly List<Key> _keys = [];
    private InputTranslator _translator = new("xterm");
    private bool _interceptsKeys = true;

    public TerminalInputTests()
        : base(80, 24)
    {
        _splitter = new InputSplitter(_time);
        _app.Keyboard.KeyDown += (_, key) =>
        {
            _keys.Add(new Key(key) { Handled = false });
            key.Handled = _interceptsKeys;
        };
    }

    [Fact]
    public void Every_key_of_the_recorded_terminfo_entries_does_what_its_label_says_or_is_ignored()
    {
        var text = File.ReadAllText(Path.Combine(RepositoryPaths.Root, "tests", "Tui.Tests", "Terminal", "terminfo-keys.txt"));
        foreach (var terminal in Terminals)
        {
            AssertKeys(terminal, Regex.Match(text, $@"^{terminal} .*(\n .*)*", RegexOptions.Multiline).Value);
        }
    }

    [FactRequires("infocmp")]
    public void Every_key_of_the_installed_terminfo_entries_does_what_its_label_says_or_is_ignored()
    {
        foreach (var terminal in Terminals)
        {
            var result = Process.RunAndCaptureText("infocmp", ["-1", "-x", terminal]);
            Assert.True(result.ExitStatus.ExitCode == 0, $"terminfo has no entry for {terminal}; install ncurses-term");
            AssertKeys(terminal, result.StandardOutput.Replace(",\n", "\n", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Escape_is_a_key_after_its_timeout_or_when_other_input_follows()
    {
        Send("\e");
        Wait(InputSplitter.EscapeTimeout - TimeSpan.FromMilliseconds(1));
        Assert.Empty(_keys);
        Wait(TimeSpan.FromMilliseconds(1));
        Send("\e");
        Send("j");
        Send("\e\e[B");
        Assert.Equal([Key.Esc, Key.Esc, Key.J, Key.Esc, Key.CursorDown], _keys);
    }

    [Fact]
    public void The_rest_of_a_key_that_arrives_after_the_timeout_is_not_run_as_commands()
    {
        Send("\e");
        Wait(TimeSpan.FromSeconds(1));
        Send("[A");
        Assert.Equal([Key.Esc, Key.CursorUp], _keys);
    }

    [Fact]
    public void An_arrow_key_is_complete_however_long_each_byte_is_delayed()
    {
        foreach (var part in new[] { "\e", "[" })
        {
            Send(part);
            _time.Advance(TimeSpan.FromSeconds(3));
            Assert.True(_splitter.TryAwaitResponse());
            Wait(TimeSpan.FromSeconds(1));
        }

        Send("A");
        Assert.Equal([Key.CursorUp], _keys);
    }

    [Fact]
    public void The_response_to_a_status_request_confirms_the_Esc_key()
    {
        Send("\e");
        Assert.False(_splitter.TryAwaitResponse());
        _time.Advance(InputSplitter.EscapeTimeout);
        Assert.True(_splitter.TryAwaitResponse());
        Assert.False(_splitter.TryAwaitResponse());

        _splitter.Append(Encoding.ASCII.GetBytes(TerminalFlowController.StatusResponse));

        Assert.Equal(("\e", TerminalFlowController.StatusResponse), (_splitter.Dequeue(), _splitter.Dequeue()));
    }

    [Theory]
    [InlineData("\e[1;")]
    [InlineData("\eO")]
    [InlineData("\e]11;rgb:")]
    [InlineData("\e[M ")]
    public void An_incomplete_sequence_is_discarded_and_does_not_block_later_keys(string sequence)
    {
        Send(sequence);
        Wait(InputSplitter.SequenceTimeout);
        Send($"j{sequence}\u0003{sequence}\e[A");
        Assert.Equal([Key.J, Key.C.WithCtrl, Key.CursorUp], _keys);
    }

    [Fact]
    public void Alt_with_a_letter_does_not_run_the_command_of_the_letter()
    {
        Send("\eq\e1j");
        Assert.Equal([Key.Q.WithAlt, Key.J], _keys);
    }

    [Fact]
    public void A_character_can_be_split_across_reads()
    {
        foreach (var value in "a数🙂"u8)
        {
            Send([value]);
        }

        Assert.Equal("a数🙂", string.Concat(_keys.Select(key => key.TypedRune)));
    }

    [Theory]
    [InlineData(InputSplitter.PasteEnd)]
    [InlineData("")]
    public void Pasted_text_is_never_run_as_commands(string endMarker)
    {
        _interceptsKeys = false;
        Send($"/{InputSplitter.PasteStart}gpu");
        Wait(TimeSpan.FromSeconds(3));
        Send($" \e[Aq{endMarker}");
        Wait(InputSplitter.PasteTimeout);
        Send(InputSplitter.PasteEnd);
        Assert.Equal("gpu q", _state.Nodes.FilterText);
        Assert.Single(_keys);
    }

    [Fact]
    public void An_X10_mouse_report_is_a_click_and_not_three_keys()
    {
        var mouseEvents = new List<Mouse>();
        _app.Mouse.MouseEvent += (_, e) => mouseEvents.Add(e);
        Send("\e[M q%\e[M#q%\e[Maq%");
        Assert.Equal(new Point(80, 4), mouseEvents.Single(m => m.IsLeftPress).ScreenPosition);
        Assert.Contains(mouseEvents, m => m.WheelDelta > 0);
        Assert.Empty(_keys);
    }

    [Theory]
    [InlineData("\e]11;rgb:ffff/ffff/dddd\e\\", 0xFFFFDD)]
    [InlineData("\e]11;rgb:30/0a/24\a", 0x300A24)]
    public void The_background_color_is_read_from_the_response(string response, int expected) =>
        Assert.Equal(Rgb.FromHex((uint)expected), TerminalModes.ParseBackgroundResponse(_translator.Translate(response)));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_bytes_and_malformed_sequences_leave_the_dashboard_working(int seed)
    {
        string[] parts =
        [
            "\e", "\e[", "\e[", "\e[<", "\e[?", "\eO", "\e]11;", "\e\\", ";", ";", ":", "0", "1", "7", "27", "200", "55296", "57441",
            "1114111", "9999999", "99999999999", "~", "u", "u", "M", "m", "t", "c", "R", "$",
        ];
        var random = new Random(seed);
        _interceptsKeys = false;
        for (var round = 0; round < 30; round++)
        {
            var bytes = new byte[20];
            random.NextBytes(bytes);
            Send(bytes);
            Send(string.Concat(random.GetItems(parts, 100)));
            Wait(TimeSpan.FromMilliseconds(random.Next(3000)));
            Send("\e[201~");
            Assert.NotEmpty(ScreenText.Trim());
        }

        Send("\e[B");
        Assert.Equal(Key.CursorDown, _keys[^1]);
    }

    private void AssertKeys(string terminal, string entry)
    {
        _translator = new InputTranslator(terminal);
        var capabilities = Regex.Matches(entry, @"\b(k\w+)=(\S+)");
        Assert.InRange(capabilities.Count, 20, 300);
        Assert.All(capabilities, capability =>
        {
            var name = capability.Groups[1].Value;
            var sequence = Unescape(capability.Groups[2].Value);
            if (name == "kmous")
            {
                sequence += sequence == "\e[M" ? " qq" : "0;1;1M";
            }

            // Every key is sent whole, and with 150 ms between its bytes.
            foreach (var size in new[] { sequence.Length, 1 })
            {
                _keys.Clear();
                foreach (var chunk in sequence.Chunk(size))
                {
                    Send(new string(chunk));
                    Wait(TimeSpan.FromMilliseconds(150));
                }

                Assert.Null(_splitter.TimeUntilExpiration);
                Assert.True(
                    _keys.Count <= 1 && MatchesLabel(name, _keys.FirstOrDefault()),
                    $"{name} of {terminal} is read as [{string.Join(", ", _keys)}]");
            }
        });
    }

    private static bool MatchesLabel(string capability, Key? key)
    {
        if (RequiredKeys.TryGetValue(capability, out var required))
        {
            return required.Equals(key);
        }

        if (capability is ['k', 'f', .. var digits] && int.TryParse(digits, out var number) && number > 0)
        {
            // The higher numbers are function keys with modifiers.
            return number <= 12
                ? new Key($"F{number}").Equals(key)
                : key is null || (key != key.WithoutModifiers && Regex.IsMatch(key.WithoutModifiers.ToString(), @"^F\d+$"));
        }

        if (key is null)
        {
            return true;
        }

        return capability switch
        {
            ['k', 'p', >= '1' and <= '9' and var digit] => key == digit,

            // These capabilities name positions on the keypad, which differ between terminals.
            ['k', 'a' or 'b' or 'c', '1' or '2' or '3'] or "kf0" => key.TypedRune?.Value is (>= '0' and <= '9') or '.',
            _ => ModifiedKeys.TryGetValue(capability.TrimEnd("34567".ToCharArray()), out var label) && key.WithoutModifiers == label,
        };
    }

    private static string Unescape(string value) => Regex.Replace(value, @"\\.|\^.", match => match.Value switch
    {
        @"\E" => "\e",
        ['^', var letter] => $"{(char)(letter ^ 0x40)}",
        var escaped => escaped[1..],
    });

    private void Send(string text) => Send(Encoding.UTF8.GetBytes(text));

    private void Send(byte[] bytes)
    {
        _splitter.Append(bytes);
        Forward();
    }

    private void Wait(TimeSpan duration)
    {
        _time.Advance(duration);
        _splitter.ExpirePending();
        Forward();
    }

    private void Forward()
    {
        while (_splitter.Dequeue() is { } input)
        {
            Type(_translator.Translate(input));
        }
    }
}
