using System.Globalization;
using System.Text;

namespace Hocon;

/// <summary>
/// Renders resolved values as plain HOCON with one field per line. Scalars are quoted, except for null, true, false and unsigned integers
/// of up to 18 digits without a leading zero.
/// </summary>
internal static class HoconRenderer
{
    public static string Render(HoconValue value)
    {
        var builder = new StringBuilder();
        if (value is HoconObject root)
        {
            AppendFields(builder, root, 0);
        }
        else
        {
            AppendValue(builder, value, 0);
        }

        return builder.ToString();
    }

    public static string Quote(string text)
    {
        var builder = new StringBuilder(text.Length + 2).Append('"');
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            _ = c switch
            {
                '"' => builder.Append("\\\""),
                '\\' => builder.Append("\\\\"),
                '\n' => builder.Append("\\n"),
                '\r' => builder.Append("\\r"),
                '\t' => builder.Append("\\t"),
                _ when char.IsSurrogatePair(text, i) => builder.Append(c).Append(text[++i]),
                _ when char.IsControl(c) || char.IsSurrogate(c) || c is '\u2028' or '\u2029' or '\ufeff' =>
                    builder.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}"),
                _ => builder.Append(c),
            };
        }

        return builder.Append('"').ToString();
    }

    private static void AppendFields(StringBuilder builder, HoconObject obj, int indent)
    {
        foreach (var (key, value) in obj.Fields)
        {
            builder.Append(' ', indent).Append(HoconPath.RenderKey(key)).Append(value is HoconObject ? " " : " = ");
            AppendValue(builder, value, indent);
            builder.Append('\n');
        }
    }

    private static void AppendValue(StringBuilder builder, HoconValue value, int indent)
    {
        switch (value)
        {
            case HoconScalar scalar:
                builder.Append(scalar.IsNull || CanOmitQuotes(scalar.Text) ? scalar.Text : Quote(scalar.Text));
                break;
            case HoconArray array:
                builder.Append('[');
                for (var i = 0; i < array.Items.Count; i++)
                {
                    builder.Append(i == 0 ? "" : ", ");
                    AppendValue(builder, array.Items[i], indent + 2);
                }

                builder.Append(']');
                break;
            case HoconObject o:
                builder.Append("{\n");
                AppendFields(builder, o, indent + 2);
                builder.Append(' ', indent).Append('}');
                break;
        }
    }

    private static bool CanOmitQuotes(string text) =>
        text is "true" or "false" or "0" || (text is [not '0', ..] and { Length: < 19 } && text.All(char.IsAsciiDigit));
}
