namespace Hocon.Tests;

public sealed class ErrorTests
{
    [Theory]
    [InlineData("a = {", 1, 5, "unclosed {")]
    [InlineData("x = 1\na = [1, 2", 2, 5, "unclosed [")]
    [InlineData("a = 1\n}", 2, 1, "unmatched }")]
    [InlineData("{ a = 1 } b", 1, 11, "after the closing }")]
    [InlineData("[1]", 1, 1, "not a list")]
    [InlineData("a = \"open\nb = 1", 1, 5, "unterminated string")]
    [InlineData("a = \"\"\"open", 1, 5, "unterminated multiline string")]
    [InlineData("a = \"\\q\"", 1, 6, "invalid escape sequence")]
    [InlineData("a = \"\\u12\"", 1, 6, "four hexadecimal digits")]
    [InlineData("a = \"C:\\data\"", 1, 8, HoconFile.BackslashHint)]
    [InlineData("a = \"C:\\users\"", 1, 8, HoconFile.BackslashHint)]
    [InlineData("a = \"C:\\temp\\\"\nb = 1", 1, 5, HoconFile.BackslashHint)]
    [InlineData("a = C:\\data", 1, 6, HoconFile.BackslashHint)]
    [InlineData("a = \\\\server\\share", 1, 5, HoconFile.BackslashHint)]
    [InlineData("include \"C:\\temp\\new.conf\"", 1, 1, HoconFile.BackslashHint)]
    [InlineData("a = \"\u0001\"", 1, 6, "U+0001")]
    [InlineData("a", 1, 1, "missing = after the key")]
    [InlineData("a =", 1, 1, "missing value;")]
    [InlineData("above =\nfor = 5m", 1, 1, "missing value;")]
    [InlineData("above = # to do\nrules.other { a = 1 }", 1, 1, "missing value;")]
    [InlineData("a = x*y", 1, 6, "'*' is not allowed in an unquoted value")]
    [InlineData("a..b = 1", 1, 3, "expected a key before '.'")]
    [InlineData(".a = 1", 1, 1, "expected a key")]
    [InlineData("a. = 1", 1, 4, "expected a key before '='")]
    [InlineData("a = 1,,b = 2", 1, 7, "unexpected comma")]
    [InlineData(", a = 1", 1, 1, "expected a key before ','")]
    [InlineData("a = [,1]", 1, 6, "missing value;")]
    [InlineData("a = ${b", 1, 5, "unclosed ${")]
    [InlineData("a = ${}", 1, 7, "expected a key before '}'")]
    [InlineData("a = { x = 1 } 5", 1, 5, "cannot concatenate")]
    [InlineData("a = 1\na += 2", 2, 1, "the key was set to a number at test.conf:1:5")]
    [InlineData("include url(\"x\")", 1, 1, "expected include")]
    [InlineData("a = 1\nb = “x”", 2, 5, "'“' is not a valid quote character")]
    [InlineData("a = „x“", 1, 5, "straight double quotes")]
    [InlineData("a = [x, «y»]", 1, 9, "'«' is not a valid quote character")]
    [InlineData("a { “b” = 1 }", 1, 5, "'“' is not a valid quote character")]
    [InlineData("a = 'x y' # c", 1, 5, "''' is not a valid quote character")]
    [InlineData("a = ‘x’, b = 1", 1, 5, "'‘' is not a valid quote character")]
    [InlineData("# B\uffffro\na = Z\uffffrich", 2, 6, "invalid UTF-8")]
    [InlineData("a = \"Z\uffffrich\"", 1, 7, "invalid UTF-8")]
    [InlineData("a = \"\"\"Z\uffffrich\"\"\"", 1, 9, "invalid UTF-8")]
    [InlineData("a = 1\rb = “x”", 2, 5, "'“' is not a valid quote character")]
    public void Syntax_error_includes_line_column_and_description(string text, int line, int column, string expectedMessage)
    {
        var error = TestHocon.AssertParseFails(text);
        Assert.Equal((line, column), (error.Origin.Line, error.Origin.Column));
        Assert.StartsWith($"test.conf:{line}:{column}: ", error.Message, StringComparison.Ordinal);
        Assert.Contains(expectedMessage, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
    }

    [Theory]
    [InlineData("password hunter2")]
    [InlineData("password \"hunter2\"")]
    [InlineData("a { token hunter2.x }")]
    [InlineData("password = a\nhunter2")]
    [InlineData("password = \"hunter2")]
    [InlineData("password = hunter2!")]
    [InlineData("password = \"hunter2\" { a = 1 }")]
    public void Syntax_error_does_not_repeat_a_secret(string text) =>
        Assert.DoesNotContain("hunter2", TestHocon.AssertParseFails(text).Message, StringComparison.Ordinal);
}
